package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// memberList is the result of the members command.
type memberList struct {
	Verdict verdict     `json:"verdict"` // one-line summary
	Cluster string      `json:"cluster"`
	Epoch   uint64      `json:"epoch"`
	Asked   string      `json:"asked"` // address of the member that ran the command
	Members []memberRow `json:"members"`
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
}

func (r *Reporter) listMembers(now *snapshot) result {
	all := &memberList{
		Verdict: judge(now.Members, 0, point{}), Cluster: now.Cluster, Epoch: now.Epoch, Asked: now.Self, Members: []memberRow{},
	}
	loads := r.node.Load().Loads()
	for _, m := range now.Members {
		of := memberRow{
			Name: m.Name, ID: m.ID, Address: m.Address, Status: m.Status, Answers: m.Answers, Ready: m.Answers && m.Unready == "",
			Why: cmp.Or(m.Unready, m.Trouble), Identities: m.Identities, Kinds: map[string]uint64{}, Pressure: loads[m.ID].Pressure,
			Age: m.Age.Seconds(), Version: m.Version,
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
		if !m.Ready && m.Why != "" {
			state += ", not ready"
			notes = append(notes, fmt.Sprintf("%s is not ready: %s", m.Name, m.Why))
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%.1f\t%s\t%s\t%s\n",
			m.Name, m.Address, state, m.Identities, m.Pressure, lease, span(m.Age), cmp.Or(m.Version, "?"))
	}
	_ = w.Flush() // writing to a strings.Builder cannot fail
	fmt.Fprintf(&text, "\n%s in cluster %q, epoch %d.\n", number(len(r.Members), "member", "members"), r.Cluster, r.Epoch)
	for _, note := range notes {
		fmt.Fprintln(&text, note)
	}
	return text.String()
}

// oneLine escapes the line and column separators in s, so that an identity cannot forge
// output. Package admin escapes the other control characters.
func oneLine(s string) string {
	return strings.NewReplacer("\n", `\n`, "\t", `\t`, "\v", `\v`, "\f", `\f`).Replace(s)
}

// field prepares untrusted text for a result: it limits the length and ensures valid UTF-8.
func field(s string) string { return clip(s, maxQueryBytes) }

// table formats rows in columns under a tab-separated header. If there are no rows, it
// returns the empty message instead.
func table[T any](empty, header string, rows []T, cells func(T) []string) string {
	if len(rows) == 0 {
		return empty + "\n"
	}
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, header)
	for _, row := range rows {
		line := cells(row)
		for i, cell := range line {
			line[i] = oneLine(cell)
		}
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	_ = w.Flush() // writing to a strings.Builder cannot fail
	return text.String()
}

// number formats n with thousands separators, followed by the singular or plural noun.
func number[N int | uint64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	digits := strconv.FormatUint(uint64(n), 10)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits + " " + many
}

// span formats a number of seconds, such as "2 min 5 s".
func span(seconds float64) string {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60
	switch n := int(seconds); {
	case n < 10:
		return fmt.Sprintf("%.1f s", max(seconds, 0))
	case n < minute:
		return fmt.Sprintf("%d s", n)
	case n < hour:
		return fmt.Sprintf("%d min %d s", n/minute, n%minute)
	case n < day:
		return fmt.Sprintf("%d h %d min", n/hour, n%hour/minute)
	default:
		return fmt.Sprintf("%d d %d h", n/day, n%day/hour)
	}
}

// location is the result of the where command.
type location struct {
	*searchResult

	Placement string `json:"placement,omitempty"` // where placement assigns the identity

	at time.Time
}

func (w *location) String() string {
	var text strings.Builder
	fmt.Fprintln(&text, oneLine(w.Answer)+".")
	if w.Placement != "" {
		fmt.Fprintf(&text, "  %s\n", w.Placement)
	}
	for i := range w.Stays {
		s := &w.Stays[i]
		fmt.Fprintf(&text, "\non %s (%s), started %s ago", s.Name, s.Address, span(w.at.Sub(s.Began).Seconds()))
		if !s.Ended.IsZero() {
			fmt.Fprintf(&text, ", stopped %s ago", span(w.at.Sub(s.Ended).Seconds()))
		}
		fmt.Fprintf(&text, "\n  reason    %s\n", s.Why)
		if s.Token != "" {
			fmt.Fprintf(&text, "  token     %s\n", s.Token)
		}
		if s.End != "" {
			fmt.Fprintf(&text, "  outcome   %s\n", s.End)
		}
		fmt.Fprintf(&text, "  handled   %s", number(s.Handled, "message", "messages"))
		if len(s.Last) > 0 {
			last := s.Last[0]
			fmt.Fprintf(&text, ", most recently %s ago: %s (%s, %s)",
				span(w.at.Sub(last.At).Seconds()), last.Type, last.Label(), took(last.Took))
		}
		fmt.Fprintln(&text)
	}
	if len(w.Unasked) > 0 {
		fmt.Fprintf(&text, "\nNo response from: %s\n", strings.Join(w.Unasked, ", "))
	}
	return text.String()
}

// drainResult is the result of the drain command.
type drainResult struct {
	Member     string        `json:"member"`
	ID         string        `json:"id"`
	Address    string        `json:"address"`
	Identities uint64        `json:"identities"` // hosted by the member
	Heirs      []destination `json:"heirs"`      // where those identities go
	Trouble    string        `json:"trouble,omitempty"`
	Itself     bool          `json:"itself"` // the drained member is the one that ran the command
	Told       bool          `json:"told"`
	Left       bool          `json:"left"`
	Took       float64       `json:"tookSeconds"`
}

type destination struct {
	Member     string `json:"member"` // empty if no other member hosts the kind
	Address    string `json:"address"`
	Identities uint64 `json:"identities"`
}

// destinations asks a member where its identities would move if it left, and adds the
// result to d. If that fails, it returns the reason.
func (l *link) destinations(ctx context.Context, d *drainResult, now *snapshot) (trouble string) {
	var destinations map[string]uint64
	if l.self != nil {
		destinations, _ = l.self.destinations(ctx)
	} else {
		ctx, cancel := context.WithTimeout(ctx, commandTimeout)
		defer cancel()
		client, err := l.client()
		if err != nil {
			return err.Error()
		}
		reply, err := client.Heirs(l.withToken(ctx), new(dashboardpb.HeirsRequest))
		if err != nil {
			return status.Convert(err).Message()
		}
		destinations = reply.GetHeirs()
	}
	for address, n := range destinations {
		d.Identities += n
		h := destination{Address: address, Identities: n}
		if address != "" {
			h.Member = now.name(address)
		}
		d.Heirs = append(d.Heirs, h)
	}
	slices.SortFunc(d.Heirs, func(a, b destination) int { return compareNames(a.Member, b.Member) })
	return ""
}

// leave tells the member to leave.
func (l *link) leave(ctx context.Context) error {
	if l.self != nil {
		return l.self.leave()
	}
	client, err := l.client()
	if err != nil {
		return err
	}
	_, err = client.Leave(l.withToken(ctx), new(dashboardpb.LeaveRequest))
	return err
}

func (d *drainResult) String() string {
	var text strings.Builder
	switch {
	case d.Left:
		fmt.Fprintf(&text, "%s left after %s.", d.Member, span(d.Took))
	case d.Told:
		fmt.Fprintf(&text, "%s is leaving. It ran this command, so query another member to follow its progress.", d.Member)
	default:
		fmt.Fprintf(&text, "Dry run: draining %s would move these identities.", d.Member)
	}
	fmt.Fprintln(&text)
	if d.Trouble != "" {
		fmt.Fprintf(&text, "  failed to list its identities: %s\n", d.Trouble)
		return text.String()
	}
	fmt.Fprintf(&text, "  %s\n", number(d.Identities, "identity", "identities"))
	for _, h := range d.Heirs {
		if h.Member == "" {
			fmt.Fprintf(&text, "  %6d  to no member: no other member that is up hosts their kind\n", h.Identities)
			continue
		}
		fmt.Fprintf(&text, "  %6d  to %s\n", h.Identities, h.Member)
	}
	return text.String()
}

// failures is the result of the failures command: recent warnings, oldest first.
type failures struct {
	Failures []failure `json:"failures"`
	Unasked  []string  `json:"unasked"` // names of the members that did not respond

	at time.Time
}

type failure struct {
	At     time.Time `json:"at"`
	Member string    `json:"member"`
	Level  string    `json:"level"`
	Text   string    `json:"text"`
}

// failures queries all members concurrently.
func (s *snapshot) failures(ctx context.Context) result {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	all := &failures{Failures: []failure{}, Unasked: []string{}, at: s.At}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range s.links {
		name := s.name(l.address)
		wg.Go(func() {
			reply, err := l.warnings(ctx)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				all.Unasked = append(all.Unasked, name)
			}
			for _, t := range reply.GetTroubles() {
				at := s.At.Add(-time.Duration(t.GetAge()))
				all.Failures = append(all.Failures, failure{at, name, t.GetLevel(), t.GetText()})
			}
		})
	}
	wg.Wait()
	slices.SortFunc(all.Unasked, compareNames)
	slices.SortStableFunc(all.Failures, func(a, b failure) int { return a.At.Compare(b.At) })
	all.Failures = all.Failures[max(0, len(all.Failures)-maxWarnings):]
	return all
}

func (l *link) warnings(ctx context.Context) (*dashboardpb.TroublesReply, error) {
	if l.self != nil {
		return l.self.recentWarnings(), nil
	}
	client, err := l.client()
	if err != nil {
		return nil, err
	}
	return client.Troubles(l.withToken(ctx), new(dashboardpb.TroublesRequest))
}

func (f *failures) String() string {
	var text strings.Builder
	if len(f.Failures) == 0 {
		fmt.Fprintln(&text, "No member has logged a warning since it started.")
	}
	for _, w := range f.Failures {
		fmt.Fprintf(&text, "%s ago  %s  %s  %s\n", span(f.at.Sub(w.At).Seconds()), w.Member, w.Level, oneLine(w.Text))
	}
	if len(f.Unasked) > 0 {
		fmt.Fprintf(&text, "No response from: %s\n", strings.Join(f.Unasked, ", "))
	}
	return text.String()
}
