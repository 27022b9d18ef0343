package wire

// Raw is a message that is already encoded. It is sent unchanged, and the receiving node
// decodes it as a message of the named type.
type Raw struct {
	Type    string
	Payload []byte
}
