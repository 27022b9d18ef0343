//go:build goexperiment.jsonv2

package stablejson

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
)

// strictOptions decode like a [json.Decoder] that disallows unknown fields, but stop at the first error, and so need only one pass.
//
//nolint:gochecknoglobals // a constant
var strictOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true),
	json.ReportErrorsWithLegacySemantics(false))

// tryStrictly is the fast path of strictly, which spares it a Decoder. If it reports false, into may be partly set.
func tryStrictly(data []byte, into any) bool {
	return jsonv2.Unmarshal(data, into, strictOptions) == nil
}
