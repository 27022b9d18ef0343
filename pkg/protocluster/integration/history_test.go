//go:build integration

package integration_test

import (
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
)

// checkTimeout bounds the check of one history, which may take exponential time.
const checkTimeout = 20 * time.Second

// registerModel models one identity's register, which is initially 0. The input is a
// checker.Operation, and the output of a read is the value.
func registerModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, output any) (bool, any) {
			o, _ := input.(checker.Operation)
			if o.Verb == checker.Write {
				return true, o.Value
			}
			return state == output, state
		},
		DescribeOperation: func(input, output any) string {
			o, _ := input.(checker.Operation)
			return fmt.Sprintf("%s %v by %v: %s %s", o.Verb, output, o.Activation, o.Outcome, o.Error)
		},
	}
}

// checkHistory returns an error for each identity whose reads and writes are not
// linearizable, and writes a visualization to dir. A write with an unknown outcome may
// take effect at any later time, or never.
func checkHistory(dir string, history []checker.Operation) []error {
	byIdentity := make(map[string][]checker.Operation)
	for _, o := range history {
		if o.Verb == checker.Read || o.Verb == checker.Write {
			byIdentity[o.Identity] = append(byIdentity[o.Identity], o)
		}
	}
	var faults []error
	for _, identity := range slices.Sorted(maps.Keys(byIdentity)) {
		operations := observed(byIdentity[identity])
		result, info := porcupine.CheckOperationsVerbose(registerModel(), operations, checkTimeout)
		if result == porcupine.Ok {
			continue
		}
		file := filepath.Join(dir, "history-"+identity+".html")
		if err := porcupine.VisualizePath(registerModel(), info, file); err != nil {
			faults = append(faults, err)
		}
		verdict := "is not linearizable"
		if result == porcupine.Unknown {
			verdict = fmt.Sprintf("could not be checked within %v", checkTimeout)
		}
		faults = append(faults, fmt.Errorf("the history of %s (%d reads and writes) %s: see %s", identity, len(operations), verdict, file))
	}
	return faults
}

// observed returns the operations that constrain the history. It drops operations that
// were not executed, reads with no reply, and writes with no reply whose value was never
// read, since those can be ordered last.
func observed(history []checker.Operation) []porcupine.Operation {
	read := make(map[int64]bool)
	for _, o := range history {
		if o.Verb == checker.Read && o.Outcome == checker.Answered {
			read[o.Value] = true
		}
	}
	var operations []porcupine.Operation
	for _, o := range history {
		end := int64(o.Received)
		switch {
		case o.Outcome == checker.Answered:
		case o.Outcome == checker.Unknown && o.Verb == checker.Write && read[o.Value]:
			end = math.MaxInt64
		default:
			continue
		}
		operations = append(operations, porcupine.Operation{ClientId: o.Client, Input: o, Call: int64(o.Sent), Output: o.Value, Return: end})
	}
	return operations
}

func TestCheckHistory(t *testing.T) {
	write := func(value int64, outcome checker.Outcome, sent, came time.Duration) checker.Operation {
		o := checker.Operation{Verb: checker.Write, Value: value, Outcome: outcome}
		o.Identity, o.Sent, o.Received = "x", sent, came
		return o
	}
	read := func(value int64, sent, came time.Duration) checker.Operation {
		o := write(value, checker.Answered, sent, came)
		o.Verb = checker.Read
		return o
	}
	rows := []struct {
		name    string
		history []checker.Operation
		fault   bool
	}{
		{"nothing written", []checker.Operation{read(0, 1, 2)}, false},
		{"written and read", []checker.Operation{write(1, checker.Answered, 1, 2), read(1, 3, 4)}, false},
		{"an acknowledged write is lost", []checker.Operation{write(1, checker.Answered, 1, 2), read(0, 3, 4)}, true},
		{"an acknowledged write is overwritten by an older one", []checker.Operation{
			write(1, checker.Answered, 1, 2), write(2, checker.Answered, 3, 4), read(1, 5, 6)}, true},
		{"a write with no reply is read late", []checker.Operation{
			write(1, checker.Unknown, 1, 2), write(2, checker.Answered, 3, 4), read(2, 5, 6), read(1, 7, 8)}, false},
		{"a write with no reply appears and disappears", []checker.Operation{
			write(1, checker.Unknown, 1, 2), read(1, 3, 4), read(0, 5, 6)}, true},
		{"a write with no reply is never read", []checker.Operation{write(1, checker.Unknown, 1, 2), read(0, 3, 4)}, false},
		{"a rejected write is read", []checker.Operation{write(1, checker.Refused, 1, 2), read(1, 3, 4)}, true},
		{"a write that was not executed is read", []checker.Operation{write(1, checker.NotExecuted, 1, 2), read(1, 3, 4)}, true},
		{"other verbs", []checker.Operation{{Verb: checker.Count, Value: 7, Outcome: checker.Answered}}, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			if faults := checkHistory(t.TempDir(), row.history); (len(faults) > 0) != row.fault {
				t.Errorf("checkHistory = %v, want error: %v", faults, row.fault)
			}
		})
	}
}
