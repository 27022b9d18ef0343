package sim

import "github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"

// placement assigns identities to members, and caches the result for each view.
type placement struct {
	identities int
	cache      map[sealedview.Stamp][]string
}

// owners returns the owner of each identity in v, by rendezvous hashing over the active
// members.
func (pl *placement) owners(v *sealedview.View) []string {
	if owners, ok := pl.cache[v.Stamp]; ok {
		return owners
	}
	owners := make([]string, pl.identities)
	for k := range owners {
		best := uint64(0)
		for i := range v.Members {
			m := &v.Members[i]
			if m.State != sealedview.Active {
				continue
			}
			if s := score(m.ID, uint64(k)); owners[k] == "" || s > best {
				owners[k], best = m.ID, s
			}
		}
	}
	pl.cache[v.Stamp] = owners
	return owners
}

func (pl *placement) ownerOf(k int) func(*sealedview.View) string {
	return func(v *sealedview.View) string { return pl.owners(v)[k] }
}

func score(id string, key uint64) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(id) {
		h = (h ^ uint64(id[i])) * 1099511628211
	}
	return mix(mix(h) ^ key*0x9e3779b97f4a7c15)
}

// mix is the finalizer of SplitMix64.
func mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
