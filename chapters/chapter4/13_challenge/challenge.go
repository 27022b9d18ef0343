// Package challenge is the exercise Challenge: a failover protocol of your own design.
package challenge

import "github.com/protocluster/workshop/chapters/todo"

// Value is what the register stores. It is copied as JSON, so its fields must be exported.
type Value struct {
	// Add your fields here, if you use the register.
}

// Message is what members send to one another. It is copied as JSON, so its fields must be
// exported.
type Message struct {
	// Add your fields here, if you send messages.
}

// Member is the memory of one member. A crash erases it.
type Member struct {
	// Add your fields here.
}

// Start is called when a member starts or restarts. An error fails the test.
func Start(env Env) (*Member, error) {
	return nil, todo.Error("4.13")
}

// Receive is called for each message that arrives.
func (m *Member) Receive(from string, message Message) {
	// Add your code here, if you send messages.
}

// Serves reports whether the member would serve a request for identity right now. It may
// read the clock, but must not change the member, set timers or use the network.
func (m *Member) Serves(identity string) bool {
	// Add your code here.
	return false
}
