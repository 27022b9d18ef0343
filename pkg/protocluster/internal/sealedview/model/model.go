package model

// Model is the protocol bounded by a Config.
type Model struct {
	config   Config
	mutation Mutation
	plan     []change
	endless  bool // the number of view changes is unlimited
	ripe     uint8
	start    View
	facts    [256]facts // indexed by View
}

// facts are the precomputed properties of a view.
type facts struct {
	voterSet Set
	quorum   int8 // for leases
	exclude  int8 // for removals
	owner    int8 // the identity's owner, or -1
	grants   pairs
}

// New returns a model, or an error that lists every invalid setting in config.
func New(config Config) (*Model, error) {
	c, plan, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	m := &Model{
		config: c, mutation: c.Mutation, plan: plan, endless: c.Changes == 0,
		ripe: uint8(max(c.Lease, c.Horizon)), start: viewOf(firstNodes(c.Initial), 0),
	}
	for v := range m.facts {
		m.facts[v] = m.factsOf(View(v))
	}
	return m, nil
}

// Config returns the model's configuration with defaults filled in.
func (m *Model) Config() Config { return m.config }

func (m *Model) factsOf(v View) facts {
	f := facts{voterSet: m.voters(v), owner: -1}
	f.quorum = int8(f.voterSet.Len()/2 + 1)
	f.exclude = f.quorum
	if f.quorum > 1 && (m.mutation == QuorumMinusOne || m.mutation == MinorityExcludes) {
		f.exclude--
	}
	if f.quorum > 1 && m.mutation == QuorumMinusOne {
		f.quorum--
	}
	placed := v.Active()
	if m.mutation == LeavingOwns {
		placed = v.Members()
	}
	for _, r := range m.config.Ranking {
		if i := int(r - '0'); f.owner < 0 && placed.Has(i) {
			f.owner = int8(i)
		}
	}
	granting := f.voterSet
	if m.mutation == AnyMemberGrants {
		granting |= v.Members()
	}
	f.grants = rows(granting) & column(0)
	return f
}

// voters returns the voters of a view.
func (m *Model) voters(v View) Set {
	if m.config.Store == StoreOnly {
		return setOf(Store)
	}
	from := v.Members()
	if m.config.Variant&LeavingDoNotVote != 0 && v.Active() != 0 {
		from = v.Active()
	}
	n := from.Len()
	if n == 2 {
		if m.config.Store == StoreThird {
			from |= setOf(Store)
		}
		return from
	}
	if n%2 == 0 { // use the largest odd number of the oldest members; with four nodes, the cap of five never applies
		n--
	}
	for from.Len() > max(n, 0) {
		from &^= setOf(from.last())
	}
	return from
}

// Voters returns the voters of v.
func (m *Model) Voters(v View) Set { return m.facts[v].voterSet }

// Owner returns the node to which v assigns the identity, or -1.
func (m *Model) Owner(v View) int { return int(m.facts[v].owner) }

// Start returns the initial state, normalized for use with an Expander.
func (m *Model) Start() State {
	s := m.Initial()
	if !m.config.Plain {
		m.forget(&s, Change)
	}
	return s
}

// Initial returns the state of a new cluster, in which every member has installed the
// first view and no lease has been requested.
func (m *Model) Initial() State {
	s := State{epoch: 1, made: settled, used: m.start.Members()}
	s.setView(1, m.start)
	for i := range m.config.Initial {
		s.at[i] = 1
	}
	m.learn(&s)
	return s
}
