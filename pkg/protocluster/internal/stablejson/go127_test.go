//go:build go1.27 && goexperiment.jsonv2

package stablejson_test

import (
	"encoding/json/jsontext"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// These types have the methods of encoding/json/v2, which a member built with Go 1.26 cannot call.
type (
	newStruct struct{ A int }
	newInt    int
	newBytes  []byte
)

var errCalled = errors.New("a method of encoding/json/v2 was called")

func (newStruct) MarshalJSONTo(*jsontext.Encoder) error      { return errCalled }
func (*newStruct) UnmarshalJSONFrom(*jsontext.Decoder) error { return errCalled }
func (*newInt) UnmarshalJSONFrom(*jsontext.Decoder) error    { return errCalled }
func (*newBytes) UnmarshalJSONFrom(*jsontext.Decoder) error  { return errCalled }

func TestNewMethods_AreIgnored(t *testing.T) {
	type all struct {
		Struct *newStruct
		Int    newInt
		Bytes  newBytes
	}
	want := all{&newStruct{1}, 2, newBytes{3}}
	data, err := stablejson.Marshal(want)
	require.NoError(t, err)
	assert.Equal(t, `{"Struct":{"A":1},"Int":2,"Bytes":"Aw=="}`, string(data))
	var got all
	require.NoError(t, stablejson.Unmarshal(data, &got))
	assert.Equal(t, want, got)
}
