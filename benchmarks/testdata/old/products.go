package shop

// productMap is an ordinary map, for a library without state.Map.
type productMap map[string]*Product

func (m productMap) Get(sku string) *Product { return m[sku] }

func (m *productMap) Set(sku string, p *Product) {
	if *m == nil {
		*m = productMap{}
	}
	(*m)[sku] = p
}

const MapUnits = `SELECT sum((value->>'Count')::bigint) FROM grain_state, json_each(state->'Products')`
