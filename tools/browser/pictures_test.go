//go:build pictures

package browser_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/tools/browser"
)

// maxPictureBytes limits the size of an image in a README.
const maxPictureBytes = 200_000

// TestPictures regenerates the dashboard screenshots. They show user/123 just after its
// host was killed.
func TestPictures(t *testing.T) {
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
		png, err := b.Picture()
		if err != nil {
			t.Fatal(err)
		}
		if len(png) > maxPictureBytes {
			t.Errorf("%s has %d bytes, want at most %d", name, len(png), maxPictureBytes)
		}
		if err := os.WriteFile(filepath.Join(root, "pkg", "protocluster", "dashboard", "pictures", name), png, 0o600); err != nil {
			t.Fatal(err)
		}
		t.Logf("%s, %d bytes", name, len(png))
	}
}
