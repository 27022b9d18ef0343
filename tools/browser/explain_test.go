//go:build integration

package browser_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// recorded returns the URL of the page for a trace in a file. Those in testdata were recorded from
// incorrect solutions of the exercises.
func recorded(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	must(t, err)
	return tracePage(t, json.RawMessage(data))
}

// seesOnFirstScreen checks that the element contains each text, and is visible without scrolling.
func (b *tab) seesOnFirstScreen(selector string, texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		b.sees(selector, text)
	}
	if !value[bool](b, "document.querySelector(`"+selector+"`)?.getBoundingClientRect().bottom <= innerHeight") {
		b.t.Errorf("%s extends below the window", selector)
	}
}

func checkDoubleCharge(b *tab) {
	b.load(recorded(b.t, "testdata/double-charge.json"))
	b.save("double-charge.png")
	b.sees("#claim", "pays once")
	b.sees("#lanes .external:last-child", "provider")
	b.sees(selected, "(lost)")
	b.sees("#problems", "the handler of Charge failed")
	b.sees(".row.error", "the handler of Charge failed")
	b.seesOnFirstScreen("#account", "First run", "Total:$30.00} (lost)", "Second run", "Total:$60.00")
	if n := value[int](b, `document.querySelectorAll(".row.repeated .number").length`); n != 2 {
		b.t.Errorf("the first screen highlights %d charges, want 2", n)
	}
	must(b.t, b.Click("#account .repeated button"))
	b.sees(selected+".repeated", `Charge {Key:""`)
	b.sees(`.row.paired:not([aria-selected="true"])`, "receipt")
	must(b.t, b.Click("#known .link"))
	b.sees(selected+".repeated", "again: Charge")
	must(b.t, b.Keys(kb.End+kb.ArrowLeft))
	b.sees(selected, "The test checks the result")
	must(b.t, b.Keys("m"))
	b.sees(selected, "Check begins")
	must(b.t, b.Keys("c"))
	b.sees(selected, "(lost)")
}

func checkLostRefund(b *tab) {
	b.load(recorded(b.t, "testdata/lost-refund.json"))
	b.save("lost-refund.png")
	b.sees(selected, `Card:"declined"`)
	b.seesOnFirstScreen("#account", "Last change of Wallet/ann", "from {Cents:2000} to {Cents:0}")
	b.sees("#account .result.error", "the card was declined")
}

func checkDoubleActivation(b *tab) {
	b.load(recorded(b.t, "testdata/double-activation.json"))
	b.save("double-activation.png")
	b.sees(selected, "starts user/1")
	b.sees("#timeline", "active twice")
	b.seesOnFirstScreen("#account", "First activation", "n2: killed", "Second activation", "The lease of n2 is valid until 6.002s")
	b.sees("#account", "n2 renewed its lease at")
}

func checkManyActivations(b *tab) {
	var events []object
	for i := range 10 {
		events = append(events, object{"at": (i + 1) * 1e9, "kind": "start", "lane": "n1", "identity": fmt.Sprint("user/", i%2), "text": "starts"})
	}
	b.load(tracePage(b.t, object{"events": events, "failure": object{"at": 11e9, "happened": "user/1 is active five times."}}))
	b.seesOnFirstScreen("#account", "First activation at 2.000s", "Second activation at 4.000s")
}

func checkRefundLostInKill(b *tab) {
	b.load(recorded(b.t, "testdata/refund-lost-in-kill.json"))
	b.save("refund-lost-in-kill.png")
	b.seesOnFirstScreen("#missing", "Wallet/ann receives Deposit {cents:2000} and saves {Cents:2000}")
	b.sees("#account", "Last save before the kill")
	b.sees("#account", "The state is still {Cents:0}.")
}

func checkUnknownReceiver(b *tab) {
	b.load(tracePage(b.t, object{"events": []object{
		{"at": 1e9, "kind": "message", "lane": "b", "to": "a", "text": "posts Pay"},
		{"at": 2e9, "kind": "message", "lane": "b", "text": "reply"},
		{"at": 3e9, "kind": "message", "lane": "b", "to": "b", "text": "posts Charge"},
	}}))
	b.sees("#known dl", "ab → a: posts Paybposts Charge")
	if !value[bool](b, `document.querySelector("#row-1 .arrow").offsetWidth < document.querySelector("#row-0 .arrow").offsetWidth / 2`) {
		b.t.Error("the arrow of a message without a receiver reaches for another lane")
	}
}

func checkDifference(b *tab) {
	note := func(at float64, lane, text string) object { return object{"at": at * 1e9, "lane": lane, "text": text} }
	charge, settle := note(1, "a", `Charge {Key:"UZDB2PFCENLMMXQUZFYWHD3VQM" Cents:1}`), note(2, "b", "settles")
	for _, row := range []struct {
		reference []object
		want      string
	}{
		{[]object{note(1, "a", `Charge {Key:"7HKAEMPHCOA7ILHCZBFHUHIIYQ"  Cents:1}`), settle}, "take the same steps."},
		{[]object{note(0.5, "b", "settles"), charge}, "not at the same times"},
		{[]object{charge, settle, note(3, "a", "goes on")}, "Until your run fails"},
		{[]object{charge, note(2, "a", "refunds"), settle}, "Your run: 2.000s b: settlesReference: 2.000s a: refunds"},
		{[]object{charge, settle, note(2, "a", "refunds")}, "Your run: no further stepsReference: 2.000s a: refunds"},
		{[]object{charge}, "Your run: 2.000s b: settlesReference: no further steps"},
	} {
		b.load(tracePage(b.t, object{
			"events": []object{charge, settle}, "failure": object{"at": 3e9, "happened": "It failed."}, "reference": object{"events": row.reference},
		}))
		b.sees("#difference", row.want)
	}
	failed := func(text string) object { return object{"at": 0, "lane": "a", "text": text, "failed": true} }
	quoted := func(err string) object { return object{"at": 0, "lane": "a", "text": "returns " + err, "error": err} }
	for _, row := range []struct {
		own, reference object
		want           string
	}{
		{failed("Book: taken"), failed("Book: seat 7: not free"), "take the same steps."},
		{quoted("taken"), quoted("not free"), "take the same steps."},
		{failed("Book: taken"), note(0, "a", "Book: ok"), "First difference"},
		{failed("Book: taken"), failed("Buy: taken"), "First difference"},
		{failed("error: code = NotFound"), failed("error: code = Aborted"), "First difference"},
	} {
		b.load(tracePage(b.t, object{"events": []object{row.own}, "reference": object{"events": []object{row.reference}}}))
		b.sees("#difference", row.want)
	}
}

func checkCrowd(b *tab) {
	var events []object
	for i := range 100 {
		events = append(events, object{
			"at": i * 1e9, "kind": "message", "lane": "Wallet", "to": "provider", "identity": fmt.Sprint("Wallet/c-", i%50), "text": "Charge",
		})
	}
	failure := object{"at": 100e9, "happened": "The audit of Wallet/c-3 failed."}
	b.load(tracePage(b.t, object{"events": events, "external": []string{"provider"}, "failure": failure}))
	b.seesOnFirstScreen("#account", "Call to provider at 3.000s", "Call to provider at 53.000s")
	b.sees("#caption", "Step 2 of 3")
}

// overlapping is a script that scrolls through the sequence diagram, and returns the pairs of labels
// that overlap there or in the timeline, and the labels that leave the timeline.
const overlapping = `(() => {
	const found = new Set(), box = document.getElementById("sequence");
	const compare = (selector, atLeast) => {
		const labels = [...document.querySelectorAll(selector)].map((e) => [e.textContent, e.getBoundingClientRect()]);
		if (labels.length < atLeast) found.add("too few labels match " + selector);
		labels.forEach(([text, a], n) => labels.slice(0, n).forEach(([other, b]) => {
			const width = Math.min(a.right, b.right) - Math.max(a.left, b.left), height = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
			if (width > 0.5 && height > 0.5) found.add(text + " overlaps " + other);
		}));
		return labels;
	};
	const image = document.querySelector("#timeline svg").getBoundingClientRect();
	for (const [text, r] of compare("#timeline text", 8)) {
		if (r.left < image.left - 1 || r.right > image.right + 1 || r.top < image.top - 1 || r.bottom > image.bottom + 1) found.add(text + " is cut off");
	}
	if (box.scrollWidth > box.clientWidth) found.add("the sequence diagram scrolls sideways");
	for (let top = 0; top < box.scrollHeight; top += box.clientHeight) {
		box.scrollTop = top;
		box.onscroll();
		compare(".row > :not(i)", 8);
		compare("#lanes b", 2);
	}
	return [...found];
})()`

func checkLabels(b *tab) {
	failures, err := filepath.Glob("testdata/*.json")
	must(b.t, err)
	slides, err := filepath.Glob(filepath.Join(root, "slides", "traces", "*.json"))
	must(b.t, err)
	for _, size := range [][2]int64{{1920, 1080}, {1280, 720}} {
		must(b.t, b.Resize(size[0], size[1]))
		for _, file := range append(failures, slides...) {
			b.load(recorded(b.t, file))
			for _, key := range []string{"c", "m"} { // as the page opens, and with every message
				must(b.t, b.Keys(key))
				for _, problem := range value[[]string](b, overlapping) {
					b.t.Errorf("%s at %v, after pressing %s: %s", filepath.Base(file), size, key, problem)
				}
			}
		}
	}
}
