package clone

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// The merge driver named learner, which .gitattributes assigns to the files that learners
// edit, keeps one side whole. Merging lines into a solution could break it.
const (
	keepCurrent  = "merge.learner.driver=true"
	keepIncoming = "merge.learner.driver=cp %B %A"
)

const startOver = "clone the workshop again, then copy the files that you edited and the .workshop directory into the new clone"

// A Clone is the root directory of the learner's Git working tree.
type Clone string

// git runs a Git command and returns its trimmed output.
func (c Clone) git(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = string(c), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git: %w\n%s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}

// suggest returns a Git command on files of c, which the learner can paste in any directory.
func (c Clone) suggest(command string, files ...string) string {
	args := []string{"git", "-C", shellWord(string(c)), command, "--"}
	for _, file := range files {
		args = append(args, shellWord(file))
	}
	return strings.Join(args, " ")
}

var plainWord = regexp.MustCompile(`^[\w./-]+$`)

// shellWord quotes text, if necessary, so that a shell passes it as one argument.
func shellWord(text string) string {
	switch {
	case plainWord.MatchString(text):
		return text
	case runtime.GOOS == "windows": // cmd has no single quotes, and a file's name has no double ones
		return `"` + text + `"`
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// changed returns the files that git diff lists for args, or none if it fails.
func (c Clone) changed(ctx context.Context, args ...string) []string {
	out, _ := c.git(ctx, append([]string{"diff", "-z", "--name-only", "--no-renames"}, args...)...)
	return strings.FieldsFunc(out, func(r rune) bool { return r == 0 })
}

// followDirectories makes Git move a learner's new file along with its directory, instead of reporting a conflict.
const followDirectories = "merge.directoryRenames=true"

// assumedUnchanged matches a file in the output of "git ls-files -v -z" whose edits git stash would revert without saving them.
var assumedUnchanged = regexp.MustCompile(`(?:^|\x00)h ([^\x00]*)`)

// CheckReady returns an error if c is not a clone, is in the middle of another Git operation, or hides edits from Git.
func (c Clone) CheckReady(ctx context.Context) error {
	if _, err := exec.LookPath("git"); err != nil {
		return fmt.Errorf("update needs Git; install it from https://git-scm.com: %w", err)
	}
	up, err := c.git(ctx, "rev-parse", "--show-cdup")
	if err != nil && strings.Contains(err.Error(), "safe.directory") {
		return fmt.Errorf("this clone belongs to another user; run the command that Git suggests, then update again: %w", err)
	}
	if err != nil || up != "" {
		return fmt.Errorf("%s is not a Git clone; %s", c, startOver)
	}
	_, notMerging := c.git(ctx, "rev-parse", "--verify", "MERGE_HEAD")
	if notMerging == nil || len(c.changed(ctx, "--diff-filter=U")) > 0 {
		return errors.New(`a merge is in progress; finish or abort it as "git status" describes, then update again`)
	}
	if _, err := c.git(ctx, "symbolic-ref", "HEAD"); err != nil {
		return errors.New(`your clone is not on a branch; finish any rebase or run "git switch -c my-solutions", then update again`)
	}
	files, err := c.git(ctx, "ls-files", "-v", "-z")
	if hidden := assumedUnchanged.FindStringSubmatch(files); hidden != nil {
		return fmt.Errorf("the update could discard your edits to a file that Git assumes is unchanged; run this, then update again:\n"+
			"  %s", c.suggest("update-index --no-assume-unchanged", hidden[1]))
	}
	return err
}

// A Release is a version of the workshop that has been downloaded.
type Release struct {
	commit string
	base   string // the common ancestor of commit and the clone's HEAD
}

// IsInstalled reports whether the clone already contains r.
func (r Release) IsInstalled() bool { return r.base == r.commit }

// Download fetches the latest release from s. It changes no file of the working tree.
func (c Clone) Download(ctx context.Context, s Source) (Release, error) {
	latest, err := c.fetch(ctx, s)
	if err != nil {
		return Release{}, err
	}
	base, err := c.git(ctx, "merge-base", "HEAD", latest)
	if err != nil {
		return Release{}, fmt.Errorf("your clone shares no history with the update; %s", startOver)
	}
	return Release{commit: latest, base: base}, nil
}

// Install merges r into c, or else leaves c as it was. It returns the files of exercises that r would have changed,
// but that were kept because the learner has edited them.
func (c Clone) Install(ctx context.Context, r Release) (kept []string, err error) {
	edited, incoming := c.changed(ctx, r.base), c.changed(ctx, r.base, r.commit)
	if err := c.merge(context.WithoutCancel(ctx), r.base, r.commit); err != nil { // stopping halfway would leave edits in the stash
		return nil, err
	}
	return slices.DeleteFunc(edited, func(file string) bool {
		return !strings.HasPrefix(file, "chapters/") || !slices.Contains(incoming, file)
	}), nil
}

// fetch downloads the latest commit of s and returns its hash.
func (c Clone) fetch(ctx context.Context, s Source) (string, error) {
	const latest = "refs/workshop/latest" // without a destination, Git would fetch no tags
	if _, err := c.git(ctx, "fetch", "--quiet", "--", s.remote, "+"+s.ref+":"+latest); err != nil {
		return "", cmp.Or(ctx.Err(), fmt.Errorf("the update could not be downloaded; check your connection, or name the repository, as in "+
			"\"go tool workshop update URL\": %w", err))
	}
	return c.git(ctx, "rev-parse", latest)
}

// merge merges commit, whose common ancestor with c is base, and keeps uncommitted changes in
// the stash meanwhile. If that fails, merge restores the previous state.
func (c Clone) merge(ctx context.Context, base, commit string) error {
	head, err := c.git(ctx, "rev-parse", "HEAD")
	if err != nil {
		return err
	}
	status, err := c.git(ctx, "status", "--porcelain", "--untracked-files=no")
	dirty := status != ""
	if err == nil && dirty {
		_, err = c.git(ctx, "stash", "push", "--message=before the workshop update")
	}
	if err != nil {
		return fmt.Errorf("your changes could not be set aside; commit them, then update again: %w", err)
	}
	merge := []string{"-c", keepCurrent, "-c", followDirectories,
		"merge", "--ff", "--no-edit", "--no-overwrite-ignore", "-m", "Update the workshop", commit}
	if _, err := c.git(ctx, "var", "GIT_COMMITTER_IDENT"); err != nil {
		merge = append([]string{"-c", "user.name=Workshop", "-c", "user.email=workshop@localhost"}, merge...)
	}
	if _, err = c.git(ctx, merge...); err == nil && dirty {
		_, err = c.git(ctx, "-c", keepIncoming, "-c", followDirectories, "stash", "pop")
	}
	if err == nil {
		return nil
	}
	conflicts := c.changed(ctx, "--diff-filter=U")
	_, undo := c.git(ctx, "reset", "--hard", head)
	if undo == nil && dirty {
		_, undo = c.git(ctx, "stash", "pop", "--index")
	}
	if len(conflicts) > 0 {
		err = fmt.Errorf("your changes conflict with it. Save a copy of the files, restore them with the following command, "+
			"commit if you had committed the changes, and update again:\n  %s",
			c.suggest("restore --staged --worktree --source="+base[:12], c.oldNames(ctx, base, commit, conflicts)...))
	}
	if undo != nil {
		return fmt.Errorf("the update failed and could not be undone; run \"git reset --hard %s\" and, if \"git stash list\" shows "+
			"your changes, \"git stash pop\": %w", head, errors.Join(err, undo))
	}
	return fmt.Errorf("the update failed, and nothing was changed: %w", err)
}

// oldNames returns files, in which each that was renamed between base and commit has its old name. It keeps the new name too
// if the learner has added a file of that name.
func (c Clone) oldNames(ctx context.Context, base, commit string, files []string) []string {
	out, _ := c.git(ctx, "diff", "-z", "--name-status", "--find-renames", "--diff-filter=R", base, commit)
	for rename := range slices.Chunk(strings.Split(out, "\x00"), 3) { // a status and two names
		i := slices.Index(files, rename[len(rename)-1])
		if i < 0 {
			continue
		}
		if _, err := c.git(ctx, "cat-file", "-e", ":"+files[i]); err == nil {
			files = append(files, files[i])
		}
		files[i] = rename[1]
	}
	return files
}

// Undelete restores the last committed version of file, even if its deletion was committed too.
func (c Clone) Undelete(ctx context.Context, file string) error {
	commit, err := c.git(ctx, "log", "-1", "--format=%H", "--diff-filter=AM", "--", file)
	if err == nil {
		_, err = c.git(ctx, "restore", "--source="+cmp.Or(commit, "HEAD"), "--", file)
	}
	return err
}
