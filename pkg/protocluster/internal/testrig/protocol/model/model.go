package model

// Model is the protocol bounded by a Config. It combines the groups of rules into steps,
// and checks the invariants.
type Model struct {
	config Config
	plan   []change

	// Each part depends only on parts that are listed before it.
	views       *viewTable
	leases      *leaseRules
	activations *activationRules
	exits       *exitRules
	changes     *changeRules
	overrides   *overrideRules
	reducer     *reducer
}

// New returns a model, or an error that lists every invalid setting in config.
func New(config Config) (*Model, error) {
	c, plan, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	m := &Model{config: c, plan: plan, views: newViewTable(&c)}
	m.leases = &leaseRules{&m.config, m.views}
	m.activations = &activationRules{&m.config, m.views, m.leases}
	m.exits = &exitRules{&m.config, m.leases}
	m.changes = &changeRules{&m.config, m.views, m.leases, m.exits}
	m.overrides = &overrideRules{&m.config, m.views, m.exits, m.changes}
	m.reducer = &reducer{&m.config, m.views, m.leases, m.activations, m.changes}
	return m, nil
}

// Config returns the model's configuration with defaults filled in.
func (m *Model) Config() Config { return m.config }

// Start returns the initial state, normalized for use with an Expander.
func (m *Model) Start() State {
	s := m.Initial()
	if !m.config.Plain {
		m.reducer.forget(&s, Change)
	}
	return s
}

// Initial returns the state of a new cluster, in which every member has installed the
// first view and no lease has been requested.
func (m *Model) Initial() State {
	s := State{epoch: 1, made: settled, used: firstNodes(m.config.Initial)}
	s.setView(1, viewOf(s.used, 0))
	for i := range m.config.Initial {
		s.at[i] = 1
	}
	m.activations.learn(&s)
	return s
}

// Voters returns the voters of v.
func (m *Model) Voters(v View) Set { return m.views.voters(v) }

// Owner returns the node to which v assigns the identity, or -1.
func (m *Model) Owner(v View) int { return m.views.owner(v) }

// Lease reports whether node i has a lease.
func (m *Model) Lease(s *State, i int) bool { return m.leases.held(s, i) }

// LeaseAge returns the age of node i's lease in ticks. ok is false if the node has no lease.
func (m *Model) LeaseAge(s *State, i int) (age int, ok bool) { return m.leases.age(s, i) }

// Serving returns the nodes that can dispatch messages to the identity.
func (m *Model) Serving(s *State) Set { return m.leases.serving(s) }

// MayActivate reports whether node i may activate the identity.
func (m *Model) MayActivate(s *State, i int) bool { return m.activations.mayActivate(s, i) }

// MayRemove reports whether member r may be removed without its cooperation.
func (m *Model) MayRemove(s *State, r int) bool { return m.changes.mayRemove(s, r) }
