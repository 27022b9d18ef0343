package checker

// A message is one line of JSON sent to the server. Exactly one field is set.
type message struct {
	Process   string     `json:"process,omitempty"` // identifies the sender; sent first
	Enter     *Entry     `json:"enter,omitempty"`
	Exit      *Exit      `json:"exit,omitempty"`
	Operation *Operation `json:"op,omitempty"`
	Load      string     `json:"load,omitempty"` // an identity; the server responds
	Save      *save      `json:"save,omitempty"` // the server responds
}

type save struct {
	By    Activation `json:"by"`
	Value int64      `json:"value"`
}

// response is the server's reply to Load and Save.
type response struct {
	Value int64       `json:"value"`
	Stale *StaleError `json:"stale,omitempty"`
}
