package grains

// Private hides the library's own messages from call filters.
//
// Embed it in a message type that never leaves its process, or in the actor type
// of a kind that belongs to the library and runs no application code. Applications
// can neither import Private nor send it over the network, so they cannot use it
// to bypass a filter.
type Private struct{}

func (Private) private() {}

// IsPrivate reports whether v, a message or an actor, embeds [Private].
func IsPrivate(v any) bool {
	_, ok := v.(interface{ private() })
	return ok
}
