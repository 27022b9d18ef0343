package model_test

const machine = "internal/commit/message.go"

// mutations lists the bugs that the short sample of histories must catch.
var mutations = []mutation{
	{"a failed message keeps its changes", machine, "!m.policy.Manual || retriable", "retriable"},
	{"a posted message that has saved changes runs again", machine, "if changed && m.runsOnce() {", "if false {"},
	{"steps after a discarded one are kept", machine, "\t\treturn !m.Undoable()", "\t\treturn true"},
	{"an unfinished request doesn't store its key", machine, "\tcase changed:", "\tcase changed && s.End == Saving:"},
	{"a rejection after changes is retried", machine, "then = SendAsError", "then = Send"},
	{"a forwarded request doesn't store its key", machine, "case a == Forward, a == Unknown", "case a == Unknown"},
	{"a rejection doesn't renew the derived keys", machine, ", a == Rejection && s.Called", ""},
	{"a nested timeout is stored", machine, "a == Transient, a == Masked, ", ""},
	{"a read with its own key isn't stored", machine, "s.Harmless && m.arrival == Generated", "s.Harmless"},
	{"a final error is retried", machine, "m.state = dropped", "m.state = failed"},
	{"a message is done before its continuation", machine, "unfinished := s.Pending || ", "unfinished := "},
	{"a stashed message is done", machine, "s.End == Saving || m.stashed", "s.End == Saving"},
	{"a failed save counts as an attempt", machine, "Durable():\n\t\treturn Redeliver", "Durable():\n\t\treturn Retry"},
	{"a saved step is forgotten after a failed save", machine, "NoSideEffects && m.trace != written", "NoSideEffects"},
	{"a refusal loses the later messages of its batch", machine, "return Requeue", "return Log"},
	{"an unconfirmed save counts as not written", "internal/stored/reply.go", "failure := commit.MaybeWritten", "failure := commit.NotWritten"},
	{"a discarded step answers another caller", "internal/stored/seal.go", "x.answerOther(e, o, void || o.void)", "x.answerOther(e, o, false)"},
	{"a reminder is completed after its changes", "internal/stored/seal.go", "x.completeReminder(plan, &e.changes)", ""},
	{"every call is safe to repeat", "internal/dedupe/nested.go", "n.unrepeatable = true", ""},
	{"a derived key ignores the identity", "internal/dedupe/call.go", "c.nested.id = id", ""},
	{"a posted message overtakes an unfinished one", "internal/outbox/inbox.go", "return in.blocker(&p.Message) == nil", "return true"},
}
