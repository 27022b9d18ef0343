package wallet

import "github.com/protocluster/workshop/cmd/workshop/internal/labproc"

// Options describe one run of the lab.
type Options struct {
	Scenarios []Scenario
	Without   Repair         // the repair to take away, or ""
	Consul    labproc.Source // "" means the first of [labproc.Sources] that is available
	Images    []string       // Consul's Docker images, in order of preference
	Expire    bool           // wait for a silent member's session to expire, instead of ending it
	TraceDir  string
	Command   string // runs the same code on the same Consul, with every repair and scenario
}

// Replay returns the command that plays one scenario with the same options, and opens its trace.
func (o Options) Replay(s Scenario) string {
	command := o.Command
	if o.Without != "" {
		command += " -without " + string(o.Without)
	}
	return command + " -trace " + string(s)
}

// A Scenario is one line of the scoreboard.
type Scenario string

// The scenarios.
const (
	Kill       Scenario = "kill"
	LostReply  Scenario = "lost-reply"
	LateWrite  Scenario = "late-write"
	CutOff     Scenario = "cut-off"
	LateAnswer Scenario = "late-answer"
)

// Scenarios lists the scenarios in the order of the scoreboard.
var Scenarios = []Scenario{Kill, LostReply, LateWrite, CutOff, LateAnswer}

// Story describes the scenario's fault.
func (s Scenario) Story() string {
	return map[Scenario]string{
		Kill:       "The owner is killed, and another member takes over.",
		LostReply:  "Two replies are lost. One retry reaches the same owner, and one reaches the next.",
		LateWrite:  "The owner is paused in a deposit, and resumes after the takeover.",
		CutOff:     "The owner is cut off from Consul, but Ada can still reach it after the takeover.",
		LateAnswer: "The owner is paused just before it handles a heartbeat's ok, and resumes after the takeover.",
	}[s]
}

// A Repair is one of the changes that the learner makes in exercises 4.15 to 4.17.
type Repair string

// The repairs.
const (
	Saves    Repair = "saves"
	IDs      Repair = "ids"
	Version  Repair = "version"
	Lease    Repair = "lease"
	SendTime Repair = "send-time"
)

// Repairs lists the repairs in the order of the scenarios that need them.
var Repairs = []Repair{Saves, IDs, Version, Lease, SendTime}

// Removal describes how the lab takes r away.
func (r Repair) Removal() string {
	return map[Repair]string{
		Saves:    "saves stay in the member's memory",
		IDs:      "every retry reaches the wallet with a new ID",
		Version:  "the store accepts every write without calling Accept",
		Lease:    "the member gets a lease that never expires",
		SendTime: "the lease counts from when the answer arrives",
	}[r]
}
