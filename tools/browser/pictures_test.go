//go:build integration

package browser_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/tools/browser"
)

// These limit the size of an image in a README. The box office's gradients compress badly.
const (
	maxPictureBytes   = 200_000
	maxBoxOfficeBytes = 310_000
)

// redraws skips a test that overwrites files in the repository, unless PICTURES=1.
func redraws(t *testing.T) {
	t.Helper()
	if os.Getenv("PICTURES") != "1" {
		t.Skip("overwrites files in the repository; run make pictures or make traces")
	}
}

// TestPictures regenerates the dashboard screenshots. They show user/123 just after its
// host was killed.
func TestPictures(t *testing.T) {
	redraws(t)
	d := startDemo(t)
	b := openTab(t, browser.Screen{Width: 1280, Height: 720})
	b.load(d.page + "?q=user/123")
	b.await("three members and 1,000 identities", `document.querySelectorAll('.card[data-state=up]').length === 3
		&& document.getElementById('map').dataset.dots === '1000' && /^user\/123 is on m/.test(document.getElementById('found-answer').textContent)`)
	b.settle(20 * time.Second) // fill the charts
	host := value[string](b, `document.getElementById('found-answer').textContent.match(/is on (m\d)/)[1]`)
	d.signal(t, host, syscall.SIGKILL)
	b.await("the identities to move", `/identities moved/.test(document.getElementById('happened').textContent)`)
	b.settle(1500 * time.Millisecond)
	for name, dark := range map[string]bool{"live-page-light.png": false, "live-page-dark.png": true} {
		if err := b.Scheme(dark); err != nil {
			t.Fatal(err)
		}
		b.settle(300 * time.Millisecond)
		publish(b, "pkg/protocluster/dashboard/pictures/"+name, maxPictureBytes)
	}
}

// TestPictures_BoxOffice regenerates the screenshot of the sample application, with other customers' seats in every status.
func TestPictures_BoxOffice(t *testing.T) {
	redraws(t)
	b := openBoxOffice(t)
	buyTickets(b)
	value[bool](b, `import('/grain.js').then(async ({call}) => {
		const take = async (seat, card) => {
			const order = {customer: 'guest-' + seat, seat, card};
			await call('boxoffice.Show/Book', 'hamlet', order);
			if (card) await call('boxoffice.Show/Buy', 'hamlet', order);
		};
		const others = [[54, 87, 117, 147, 33], [27, 103, 149, 164]];
		for (let seat = 1; seat <= 200; seat++) {
			const wanted = (Math.ceil(seat / 2) ** 2 * 37) % 101 > seat / 2.6;
			if (wanted && ![90, 91, ...others.flat()].includes(seat)) await take(seat, '4242');
		}
		for (const seat of others[0]) await take(seat);
		for (const seat of others[1]) take(seat, 'slow');
		return true;
	})`)
	b.await("four payments", `document.querySelectorAll('#seats .PAYING').length === 4`)
	b.settle(350 * time.Millisecond)
	publish(b, "docs/boxoffice.png", maxBoxOfficeBytes)
}

// publish saves a screenshot at a path in the repository.
func publish(b *tab, name string, maxBytes int) {
	b.t.Helper()
	png, err := b.Picture()
	if err != nil {
		b.t.Fatal(err)
	}
	if len(png) > maxBytes {
		b.t.Errorf("%s has %d bytes, want at most %d", name, len(png), maxBytes)
	}
	if err := os.WriteFile(filepath.Join(root, name), png, 0o600); err != nil {
		b.t.Fatal(err)
	}
	b.t.Logf("%s, %d bytes", name, len(png))
}
