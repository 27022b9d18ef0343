package parentlink

import (
	"bufio"
	"encoding/json"
	"os"
)

// Child is the parent's handle to its child process.
type Child struct {
	secret string
	mine   *os.File            // the parent's end of the link
	theirs *os.File            // the child's end
	others map[string][]string // addresses to notify, by node
}

// Entry returns the environment entry that tells the child to find its link at the given
// file descriptor.
func (c *Child) Entry(file int) string {
	return offered + "=" + value(os.Getpid(), file, Digest(c.secret))
}

// Link returns the child's end of the link.
func (c *Child) Link() *os.File { return c.theirs }

// Secret returns the secret that authenticates the parent.
func (c *Child) Secret() string { return c.secret }

// Follow reads the child's updates until Ended is called. It skips invalid or truncated
// lines.
func (c *Child) Follow() {
	for lines := bufio.NewReader(c.mine); ; {
		line, err := lines.ReadBytes('\n')
		var n update
		if json.Unmarshal(line, &n) == nil {
			if c.others[n.Node] = n.Others; len(n.Others) == 0 {
				delete(c.others, n.Node)
			}
		}
		if err != nil {
			return
		}
	}
}

// Others returns the distinct addresses to notify of the child's exit. Call it only after
// Follow has returned.
func (c *Child) Others() []string {
	var others []string
	seen := make(map[string]bool)
	for _, addresses := range c.others {
		for _, a := range addresses {
			if !seen[a] {
				seen[a] = true
				others = append(others, a)
			}
		}
	}
	return others
}
