package model_test

const machine = "internal/commit/message.go"

// mutations lists the bugs that the short sample of histories must catch.
var mutations = []mutation{
	{"a failed message keeps its changes", machine, "!m.policy.Manual || retriable", "retriable"},
	{"a posted message that has saved changes runs again", machine, "if changed && m.runsOnce() {", "if false {"},
	{"steps after a discarded one are kept", machine, "\t\treturn !m.UndoesOnError()", "\t\treturn true"},
	{"an unfinished request doesn't store its key", machine, "\tcase changed:", "\tcase changed && s.End == CalledSave:"},
	{"a rejection after changes is retried", machine, "outcome = SendAsError", "outcome = Send"},
	{"a forwarded request doesn't store its key", machine, "case a == Forward, a == Unknown", "case a == Unknown"},
	{"a rejection doesn't renew the derived keys", machine, ", a == Rejection && s.MadeCalls", ""},
	{"a nested timeout is stored", machine, " || s.Answer == Transient || s.Answer == MaskedTransient", ""},
	{"a read with its own key isn't stored", machine, "s.SafeToRepeat && m.arrival == GeneratedKey", "s.SafeToRepeat"},
	{"a final error is retried", machine, "m.state = dropped", "m.state = failed"},
	{"a message is done before its continuation", machine, "unfinished := s.HasContinuations || ", "unfinished := "},
	{"a stashed message is done", machine, "s.End == CalledSave || m.stashed", "s.End == CalledSave"},
	{"a failed save counts as an attempt", machine, "Reminder():\n\t\treturn RetryUncounted", "Reminder():\n\t\treturn RetryAfterFailure"},
	{"a saved step is forgotten after a failed save", machine, "NoSideEffects && m.effect != irreversible", "NoSideEffects"},
	{"a refusal loses the later messages of its batch", machine, "return RequeueOneWay", "return LogLoss"},
	{"an unconfirmed save counts as not written", "internal/persistence/report.go", "return commit.MaybeWritten", "return commit.NotWritten"},
	{"a discarded step answers another caller", "internal/persistence/results.go", "revealsUndone || answer.revealsUndone", "false"},
	{"a reminder is completed after its changes", "internal/persistence/finish.go", "sf.completeReminder(plan, &finished.changes)", ""},
	{"a reminder that has saved changes runs again", machine, " || m.arrival == Reminder && !m.policy.Manual", ""},
	{"an unreadable entry fails no call", "internal/persistence/readonly.go", "sf.refusedError(*err)", "nil"},
	{"a failed step keeps the entries that it has decoded", "internal/mapfield/tracker.go", "e.whenOpened.Restore()", ""},
	{"every call is safe to repeat", "internal/dedupe/nested.go", "n.unsafeToRepeat = true", ""},
	{"a derived key ignores the identity", "internal/dedupe/request.go", "r.nested.id = client.ID()", ""},
	{"a posted message overtakes an unfinished one", "internal/outbox/inbox.go", "in.findAndMarkBlocker(&p.Message) == nil", "true"},
}
