//go:build integration

package browser_test

import (
	"cmp"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/protocluster/workshop/tools/browser"
)

// TestLabPage presses the buttons of a lab that is running in containers. LAB_PAGE sets
// the dashboard's URL, which defaults to that of make lab. LAB_USERS must match the lab's.
func TestLabPage(t *testing.T) {
	page := cmp.Or(os.Getenv("LAB_PAGE"), "http://127.0.0.1:8080/")
	// Up to 20 quiet users are active besides the busy ones.
	allDots := `(extra => extra >= 0 && extra <= 20)(document.getElementById('map').dataset.dots - ` + cmp.Or(os.Getenv("LAB_USERS"), "1000") + `)`
	b := openTab(t, browser.Screen{Width: 1280, Height: 720})
	b.load(page + "?q=user/123")
	const answered = `document.getElementById('found-answer').textContent.match(/is on (member-\d)/)`
	b.await("three members with identities and buttons", threeUp+` && `+allDots+`
		&& document.querySelectorAll('.card [data-action=kill]').length === 3 && `+answered)
	b.settle(3 * time.Second)
	b.save("lab-light.png")
	host := value[string](b, answered+`[1]`)
	press := func(action string) {
		t.Helper()
		button := `.card[data-member=` + host + `] [data-action=` + action + `]`
		b.await("button "+action, `document.querySelector('`+button+`')`)
		if err := b.Click(button); err != nil {
			t.Fatalf("%s %s: %v", action, host, err)
		}
	}
	press("pause")
	b.await("user/123 on another member", answered+` && `+answered+`[1] !== '`+host+`'`)
	b.await("a resume button for the paused member", `document.querySelectorAll('[data-action=resume]').length === 1`)
	if err := b.Scheme(true); err != nil {
		t.Fatal(err)
	}
	b.settle(time.Second)
	controlsFit(b, "lab-dark-paused")
	press("resume")
	b.await("the member to return", threeUp)
	press("kill")
	b.await("the killed member to disappear", `document.querySelectorAll('.card[data-state=up]').length === 2`)
	b.await("a restart button", `document.querySelectorAll('.card[data-member=`+host+`] [data-action=restart]').length === 1`)
	b.save("lab-dark-killed.png")
	press("restart")
	b.await("the member to return with all identities active", threeUp+` && `+allDots)
	partitions(b)
}

// partitions cuts every link that has a button, and then heals them all.
func partitions(b *tab) {
	press := func(action, target string, drawn int) {
		b.t.Helper()
		button := fmt.Sprintf(`[data-action=%s][data-target="%s"]:enabled`, action, target)
		b.await(action+" "+target, `document.querySelector('`+button+`')`)
		if err := b.Click(button); err != nil {
			b.t.Fatal(err)
		}
		b.await("the partitions to be drawn", fmt.Sprintf(`document.querySelectorAll('.cut').length === %d`, drawn))
	}
	press("partition", "member-1 from member-3", 1)
	b.await("the headline", `document.getElementById('verdict').textContent.startsWith('Partition between member-1 and member-3')`)
	b.await("a bracket from member-1 to member-3", `(() => {
		const box = (selector) => document.querySelector(selector).getBoundingClientRect(), cut = box('#cuts .cut');
		const above = (x, card) => card.left < x && x < card.right && Math.abs(cut.bottom - card.top) < 2;
		return above(cut.left, box('[data-member=member-1]')) && above(cut.right, box('[data-member=member-3]'));
	})()`)
	controlsFit(b, "lab-partition")
	targets := value[[]string](b, `[...document.querySelectorAll('[data-action=partition]')].map((e) => e.dataset.target)`)
	for i, target := range targets {
		press("partition", target, i+2)
	}
	controlsFit(b, "lab-all-partitions")
	for i, target := range append(targets, "member-1 from member-3") {
		press("heal", target, len(targets)-i)
	}
	b.await("a healthy headline", `document.getElementById('verdict').textContent.startsWith('Healthy')`)
}

// hidden is a script that lists the controls of which any part is off screen, clipped or covered.
const hidden = `(scrollTo(0, 0), [...document.querySelectorAll('button, input')].filter((e) => {
	const r = e.getBoundingClientRect(), x = r.left + r.width / 2, y = r.top + r.height / 2;
	const points = [[r.left + 2, y], [r.right - 2, y], [x, r.top + 2], [x, r.bottom - 2]];
	return r.width && points.some((p) => document.elementsFromPoint(...p).find((top) => top.id !== 'notice') !== e);
}).map((e) => e.ariaLabel || e.id || e.textContent))`

// controlsFit checks that all controls are fully visible at common screen sizes. It ends at
// the smallest.
func controlsFit(b *tab, name string) {
	b.t.Helper()
	for _, size := range [][2]int64{{1920, 1080}, {1440, 900}, {1280, 720}} {
		if err := b.Resize(size[0], size[1]); err != nil {
			b.t.Fatal(err)
		}
		b.settle(300 * time.Millisecond)
		png := b.save(fmt.Sprintf("%s-%dx%d.png", name, size[0], size[1]))
		if controls := value[[]string](b, hidden); len(controls) > 0 {
			b.t.Errorf("these controls are not fully visible in %s: %q", png, controls)
		}
	}
}
