package terminal

import "testing"

func TestWrap(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"long line", "One two three four five six seven eight nine ten eleven twelve thirteen fourteen fifteen sixteen.",
			"  One two three four five six seven eight nine ten eleven twelve thirteen\n  fourteen fifteen sixteen."},
		{"joins lines but not paragraphs", "One\ntwo.\n\nThree.", "  One two.\n\n  Three."},
		{"list items get a hanging indent", "- One two three four five six seven eight nine ten eleven twelve thirteen fourteen\n  fifteen.\n- Two.",
			"  - One two three four five six seven eight nine ten eleven twelve thirteen\n    fourteen fifteen.\n  - Two."},
		{"code keeps its line breaks", "Look:\n\n```text\na:  b\n    c\n```\nSo.", "  Look:\n\n  a:  b\n      c\n  So."},
		{"link becomes its text", "See [disthash](../doc.go).", "  See disthash."},
		{"brackets in code are not a link", "Use `errors.AsType[*actor.RejectedError](err)`, see [doc](x).", "  Use `errors.AsType[*actor.RejectedError](err)`, see doc."},
		{"bold", "**Round\n1.** Use `**T`.", "  Round 1. Use `**T`."},
		{"nothing", "", ""},
	} {
		if got := WrapAt(row.text, "  ", textWidth); got != row.want {
			t.Errorf("%s: wrap = \n%s\nwant\n%s", row.name, got, row.want)
		}
	}
	narrow := &Terminal{Width: 24}
	if got, want := narrow.Wrap("One two three four five six.", "  "), "  One two three four\n  five six."; got != want {
		t.Errorf("wrap for a narrow terminal =\n%s\nwant\n%s", got, want)
	}
}
