package sqlite

import "testing"

func TestURI_OfEachSystem(t *testing.T) {
	for path, want := range map[string]string{
		"/srv/shop 1.db":          "file:///srv/shop%201.db",
		"C:/Users/Ann Lee/50%.db": "file:///C:/Users/Ann%20Lee/50%25.db",
		"//server/share/shop.db":  "file:////server/share/shop.db",
	} {
		if got := uri(path); got != want {
			t.Errorf("uri(%q) = %q, want %q", path, got, want)
		}
	}
}
