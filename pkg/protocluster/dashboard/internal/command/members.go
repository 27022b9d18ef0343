package command

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// memberList is the result of the members command.
type memberList struct {
	Verdict survey.Health `json:"verdict"` // one-line summary
	Cluster string        `json:"cluster"`
	Epoch   uint64        `json:"epoch"`
	Asked   string        `json:"asked"` // address of the member that ran the command
	Members []memberRow   `json:"members"`
}

type memberRow struct {
	Name       string            `json:"name"`
	ID         string            `json:"id"`
	Address    string            `json:"address"`
	Status     string            `json:"status"`
	Answers    bool              `json:"answers"`
	Ready      bool              `json:"ready"`
	Why        string            `json:"why,omitempty"` // why the member is not responding or not ready
	Identities uint64            `json:"identities"`
	Kinds      map[string]uint64 `json:"kinds"`
	Pressure   float64           `json:"pressure"`               // runnable goroutines per CPU
	Lease      *float64          `json:"leaseSeconds,omitempty"` // time remaining; nil if the cluster has no leases
	Age        float64           `json:"ageSeconds"`
	Version    string            `json:"version"`

	hidesFailedStarts bool
}

func (c *Commands) listMembers(now *survey.Snapshot) result {
	all := &memberList{
		Verdict: survey.Judge(now.Members, 0, survey.Point{}), Cluster: now.Cluster, Epoch: now.Epoch, Asked: now.Self,
		Members: []memberRow{},
	}
	loads := c.reporter.Node().Loads()
	for _, m := range now.Members {
		of := memberRow{
			Name: m.Name, ID: m.ID, Address: m.Address, Status: m.Status, Answers: m.Answers, Ready: m.Answers && m.Unready == "",
			Why: cmp.Or(m.Unready, m.Trouble), Identities: m.Identities, Kinds: map[string]uint64{}, Pressure: loads[m.ID].Pressure,
			Age: m.Age.Seconds(), Version: m.Version, hidesFailedStarts: m.FailedStarts == nil,
		}
		maps.Copy(of.Kinds, m.Kinds)
		if m.Leases {
			left := (time.Duration(m.Lease) * time.Millisecond).Seconds()
			of.Lease = &left
		}
		all.Members = append(all.Members, of)
	}
	return all
}

func (r *memberList) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s.\n\n", r.Verdict.Text)
	w := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "NAME\tADDRESS\tSTATUS\tIDENTITIES\tLOAD\tLEASE\tUPTIME\tVERSION")
	var notes []string
	for _, m := range r.Members {
		lease, state := "-", m.Status
		if m.Lease != nil {
			lease = fmt.Sprintf("%.1f s", *m.Lease)
		}
		if !m.Answers {
			fmt.Fprintf(w, "%s\t%s\t%s, not responding\t?\t?\t?\t?\t?\n", m.Name, m.Address, state)
			notes = append(notes, fmt.Sprintf("%s is not responding: %s", m.Name, m.Why))
			continue
		}
		if m.hidesFailedStarts {
			notes = append(notes, m.Name+" runs an older version, which doesn't report identities that can't start.")
		}
		if !m.Ready && m.Why != "" {
			state += ", not ready"
			notes = append(notes, fmt.Sprintf("%s is not ready: %s", m.Name, m.Why))
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%.1f\t%s\t%s\t%s\n",
			m.Name, m.Address, state, m.Identities, m.Pressure, lease, display.Span(m.Age), cmp.Or(m.Version, "?"))
	}
	_ = w.Flush() // writing to a strings.Builder cannot fail
	fmt.Fprintf(&text, "\n%s in cluster %q, epoch %d.\n", display.Number(len(r.Members), "member", "members"), r.Cluster, r.Epoch)
	for _, note := range notes {
		fmt.Fprintln(&text, note)
	}
	return text.String()
}
