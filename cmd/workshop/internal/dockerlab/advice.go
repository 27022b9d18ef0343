package dockerlab

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// advice builds the commands that the lab suggests. They keep the learner's flags, so that pasting one never
// starts other code or addresses another lab.
type advice struct {
	project string
	files   store
	given   Options // the flags of the current command
}

// Command returns the command line for "go tool workshop lab" with the given arguments and this lab's project.
func (l *Lab) Command(args ...string) string { return l.advice.command(args...) }

// SuggestFlags adds the flags of the current command to the suggested command that starts the lab, unless the
// lab is running with others.
func (l *Lab) SuggestFlags(o Options) { l.advice.given = o }

func (a *advice) command(args ...string) string {
	command := "go tool workshop lab " + strings.Join(args, " ")
	if a.project != Project {
		command += " -project " + a.project
	}
	return command
}

// up returns the command that starts the same lab again.
func (a *advice) up() string { return a.upWith(a.options()) }

// upWith returns the command that starts a lab with o. It omits the defaults.
func (a *advice) upWith(o Options) string {
	args := []string{"up"}
	if o.Code != labproc.Library {
		args = append(args, "-code "+string(o.Code))
	}
	if o.Users != 0 {
		args = append(args, fmt.Sprint("-users ", o.Users))
	}
	if o.Port != Port {
		args = append(args, fmt.Sprint("-port ", o.Port))
	}
	if o.Lookup != "" {
		args = append(args, "-lookup "+o.Lookup)
	}
	if o.Forget {
		args = append(args, "-forget")
	}
	return a.command(args...)
}

// options returns the options of the running lab. If there is none, it returns those of the last one, with the
// current command's flags added.
func (a *advice) options() Options {
	o := a.files.loadOptions()
	if s, err := a.files.loadState(); err == nil { // an earlier release saved only the state
		o.Code, o.Port, o.Forget = s.Code, s.Port, s.Forget
		return o
	}

	if a.given.Code != labproc.Library {
		o.Code = cmp.Or(a.given.Code, o.Code)
	}
	if a.given.Port != Port {
		o.Port = cmp.Or(a.given.Port, o.Port)
	}
	o.Users = cmp.Or(a.given.Users, o.Users)
	o.Lookup = cmp.Or(a.given.Lookup, o.Lookup)
	o.Forget = a.given.Forget || o.Forget
	return o
}

// down returns [ErrDown] with the command that starts the lab.
func (a *advice) down() error { return fmt.Errorf("%w; start it with %q", ErrDown, a.up()) }

// startOver returns the last part of an error that only a new lab can fix.
func (a *advice) startOver() string { return fmt.Sprintf("run %q to start over", a.up()) }

// relief returns advice on how to lighten the lab's load, given its number of users, or 0 if that is unknown.
func (a *advice) relief(users int) string {
	o := a.options()
	if users = cmp.Or(users, o.Users); users > 0 && users <= fewUsers {
		return "stop other programs"
	}
	o.Users = fewUsers
	return "stop other programs, or restart the lab with fewer users: " + a.upWith(o)
}
