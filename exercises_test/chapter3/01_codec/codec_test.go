package codec_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	codec "github.com/protocluster/workshop/chapters/chapter3/01_codec"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

type (
	order struct {
		Item  string
		Count int
		Notes []string
	}
	invoice struct{ Total int }
	// purchase is another program's name for order.
	purchase struct {
		Item  string
		Count int
		Notes []string
	}
)

var tea = order{Item: "tea", Count: 2, Notes: []string{"green", "loose"}}

// newRegistry returns a registry with one type registered under name.
func newRegistry(s *story.Story, name string, example any) *codec.Registry {
	r := codec.New()
	register(s, r, name, example)
	return r
}

// alive is a message whose encoding is empty.
type alive struct{}

var emptyCodec = codec.Codec{
	Type:      reflect.TypeFor[alive](),
	Marshal:   func(any) ([]byte, error) { return nil, nil },
	Unmarshal: func([]byte) (any, error) { return alive{}, nil },
}

// picture is a message that is not encoded as JSON.
type picture string

var raw = codec.Codec{
	Type:      reflect.TypeFor[picture](),
	Marshal:   func(value any) ([]byte, error) { return []byte(value.(picture)), nil },
	Unmarshal: func(data []byte) (any, error) { return picture(data), nil },
}

// register registers a type and fails the test on an error.
func register(s *story.Story, r *codec.Registry, name string, example any) {
	s.Need(s.Did(fmt.Sprintf("Register(%s, %T)", short(name), example), r.Register(name, codec.JSON(example))), story.Failure{
		Happened: "Register rejected a new name for a new type.", Lesson: "Reject a valid name only if the name or the type is already registered.", Read: "type-names",
	})
}

func short(name string) string {
	const most = 20
	if len(name) <= most {
		return fmt.Sprintf("%q", name)
	}
	return fmt.Sprintf("%q… (%d bytes)", name[:3], len(name))
}

// encode encodes message and fails the test on an error.
func encode(s *story.Story, r *codec.Registry, message any) []byte {
	data, err := r.Encode(message)
	s.Need(s.Did(fmt.Sprintf("Encode(%v)", message), err), story.Failure{
		Happened: "Encode rejected a message of a registered type.",
		Lesson: "Encode must accept every registered type. Check that Register stores the type under the key that Encode looks " +
			"up.",
		Read: "what-to-write",
	})
	return data
}

// decode calls Decode and recovers from any panic.
func decode(r *codec.Registry, data []byte) (message any, panicked any, err error) {
	defer func() { panicked = recover() }()
	message, err = r.Decode(data)
	return message, nil, err
}

// describe formats the results of decode.
func describe(message, panicked any, err error) string {
	if panicked != nil {
		return fmt.Sprint("panic: ", panicked)
	}
	return fmt.Sprintf("%#v, %v", message, err)
}

func TestEncode_RoundTrips(t *testing.T) {
	s := story.Begin(t, "A message survives a round trip between two registries.")
	here := newRegistry(s, "order", order{})
	register(s, here, "text", "")
	there := newRegistry(s, "text", "")
	register(s, there, "order", order{})
	for _, r := range []*codec.Registry{here, there} {
		for name, c := range map[string]codec.Codec{"alive": emptyCodec, "picture": raw} {
			s.Need(r.Register(name, c), story.Failure{Happened: "Register rejected a new name for a new type.", Lesson: "Accept any Codec, not just those returned by JSON.", Read: "type-names"})
		}
	}
	if data, err := here.Encode(picture("\xff\xd8")); err != nil {
		s.Fatal(story.Failure{
			Misconception: "all-bytes-are-json",
			Happened:      "Encode failed for a picture, whose Codec produces bytes that aren't JSON.", Got: fmt.Sprintf("%q, %v", data, err), Want: "no error",
			Lesson: "The Codec decides how a value is encoded. Treat its output as opaque bytes.", Read: "what-to-write",
		})
	}
	for _, message := range []any{tea, "two teas, please", "", order{}, alive{}, picture("\xff\xd8")} {
		data := encode(s, here, message)
		got, panicked, err := decode(there, data)
		if err != nil || panicked != nil || !reflect.DeepEqual(got, message) {
			s.Fatal(story.Failure{
				Happened: "A message was encoded on one node and decoded on another.",
				Got:      describe(got, panicked, err), Want: fmt.Sprintf("%#v", message),
				Lesson: "Decode must return an equal value of the same type. Check that it reads each part where Encode wrote it, " +
					"and returns what the Codec returns.",
				Read: "what-to-write",
			})
		}
	}
}

func TestEncode_RejectsUnknownType(t *testing.T) {
	s := story.Begin(t, "Encode returns ErrUnknownType for an unregistered type.")
	r := newRegistry(s, "order", order{})
	encode(s, r, tea)
	data, err := r.Encode(invoice{Total: 7})
	if !s.Is(s.Did("Encode(invoice)", err), codec.ErrUnknownType) {
		s.Fatal(story.Failure{
			Misconception: "drops-what-it-cannot-encode",
			Happened:      "The type invoice is not registered.",
			Got:           fmt.Sprintf("%d bytes, %v", len(data), err), Want: codec.ErrUnknownType,
			Lesson:    "Only the sender can fix this, and Encode is your only chance to tell it.",
			Otherwise: "Encode failed with another error. For a type that isn't registered, the error must match ErrUnknownType.",
			Read:      "unknown-types",
		}.If(err == nil))
	}
	if data, err := r.Encode(&tea); !s.Is(s.Did("Encode(&order)", err), codec.ErrUnknownType) {
		s.Fatal(story.Failure{
			Misconception: "a-pointer-is-its-value",
			Happened:      "The type order is registered, but the message is a *order.",
			Got:           fmt.Sprintf("%d bytes, %v", len(data), err), Want: codec.ErrUnknownType,
			Lesson:    "order and *order are different types. The receiver would get an order, which doesn't match a case for *order.",
			Otherwise: "Encode failed with another error. For a type that isn't registered, the error must match ErrUnknownType.",
			Read:      "unknown-types",
		}.If(err == nil))
	}
	if !strings.Contains(err.Error(), "invoice") {
		s.Fatal(story.Failure{Happened: "The error doesn't name the type.", Got: err, Want: "an error that mentions invoice", Lesson: "In a program with a hundred message types, the error must show which one to register.", Read: "unknown-types"})
	}
}

func TestEncode_ReturnsMarshalError(t *testing.T) {
	s := story.Begin(t, "Encode returns the error from Marshal.")
	r := newRegistry(s, "reading", 0.0)
	encode(s, r, 36.6)
	_, err := r.Encode(math.NaN())
	if _, ok := errors.AsType[*json.UnsupportedValueError](s.Did("Encode(NaN)", err)); !ok {
		s.Fatal(story.Failure{
			Misconception: "hides-the-marshal-error",
			Happened:      "The message is NaN, which JSON can't represent.",
			Got:           fmt.Sprintf("%T: %[1]v", err), Want: "the error from Marshal, or one that wraps it",
			Lesson:    "The caller may inspect the error with errors.Is or errors.As. Wrap it with %w.",
			Otherwise: "Encode returned no error. If Marshal fails, Encode must return or wrap its error.",
			Read:      "unknown-types",
		}.If(err != nil))
	}
}

func TestDecode_UsesRegisteredName(t *testing.T) {
	s := story.Begin(t, "Two programs agree on the registered name, not on the Go type name.")
	shop := newRegistry(s, "order", order{})
	store := newRegistry(s, "order", purchase{})
	data := encode(s, shop, tea)
	got, panicked, err := decode(store, data)
	if want := purchase(tea); panicked != nil || err != nil || !reflect.DeepEqual(got, want) {
		s.Fatal(story.Failure{
			Misconception: "names-types-by-package-path",
			Happened:      "One program calls the type order, and the other calls it purchase. Both registered it as \"order\".",
			Got:           describe(got, panicked, err), Want: fmt.Sprintf("%#v", want),
			Lesson: "A type may be renamed or moved to another package while other nodes still run the old program. Send " +
				"the registered name.",
			Otherwise: "Decode must return a value of the type that the receiver registered under the name, with the same contents.",
			Read:      "type-names",
		}.If(errors.Is(err, codec.ErrUnknownType)))
	}
}

func TestDecode_RejectsUnknownName(t *testing.T) {
	s := story.Begin(t, "Decode returns ErrUnknownType for an unregistered name.")
	here := newRegistry(s, "order", order{})
	there := newRegistry(s, "invoice", invoice{})
	got, panicked, err := decode(there, encode(s, here, tea))
	if !s.Is(s.Did("Decode on a node that hasn't registered order", err), codec.ErrUnknownType) || panicked != nil {
		s.Fatal(story.Failure{
			Misconception: "guesses-what-it-does-not-know",
			Happened:      "An order arrived at a node that hasn't registered that name.",
			Got:           describe(got, panicked, err), Want: codec.ErrUnknownType,
			Lesson: "If you guess a type, the actor's type switch won't match it, and the order will be lost silently.",
			Otherwise: "For a name that isn't registered, Decode must return an error that matches ErrUnknownType, and must not " +
				"panic.",
			Read: "unknown-types",
		}.If(err == nil && panicked == nil))
	}
}

func TestDecode_RejectsOtherVersions(t *testing.T) {
	s := story.Begin(t, "Decode returns ErrVersion for any other format version.")
	r := newRegistry(s, "order", order{})
	data := encode(s, r, tea)
	if len(data) == 0 || data[0] != codec.Version {
		s.Fatal(story.Failure{Happened: "The first byte of the encoded message is not Version.", Got: fmt.Sprintf("% x", data[:min(len(data), 4)]), Want: codec.Version, Lesson: "The reader needs the version first, to know how to interpret the rest.", Read: "the-version-byte"})
	}
	data[0]++
	got, panicked, err := decode(r, data)
	if !s.Is(s.Did("Decode with version 2", err), codec.ErrVersion) || panicked != nil {
		s.Fatal(story.Failure{
			Misconception: "the-version-is-for-later",
			Happened:      "A node with a newer format version sent an order.",
			Got:           describe(got, panicked, err), Want: codec.ErrVersion,
			Lesson:    "Check the version from the start. By the time the format changes, this program will already be deployed.",
			Otherwise: "For any other version, Decode must return an error that matches ErrVersion, and must not panic.",
			Read:      "the-version-byte",
		}.If(err == nil && panicked == nil))
	}
	data[0] = codec.Version - 1
	if got, panicked, err := decode(r, data); !s.Is(err, codec.ErrVersion) || panicked != nil {
		s.Fatal(story.Failure{
			Misconception: "older-is-fine",
			Happened:      "A node with an older format version sent an order.",
			Got:           describe(got, panicked, err), Want: codec.ErrVersion,
			Lesson:    "This program implements only one version of the format, so it can't read an older one either.",
			Otherwise: "For any other version, Decode must return an error that matches ErrVersion, and must not panic.",
			Read:      "the-version-byte",
		}.If(err == nil && panicked == nil))
	}
}

func TestDecode_RejectsTruncatedInput(t *testing.T) {
	s := story.Begin(t, "Decode returns an error for a truncated message.")
	r := newRegistry(s, "order", order{})
	data := encode(s, r, tea)
	for n := range data {
		got, panicked, err := decode(r, data[:n:n])
		if panicked == nil && err != nil {
			continue
		}
		f := story.Failure{
			Happened: fmt.Sprintf("Only the first %d of %d bytes arrived.", n, len(data)), Got: describe(got, panicked, err), Want: "an error",
			Lesson: "Treat input from the network as untrusted.", Read: "untrusted-input",
		}
		if panicked != nil {
			f.Misconception, f.Got = "panics-on-short-input", fmt.Sprint("panic: ", panicked)
			f.Lesson = "Anyone who can connect could crash your process with two bytes. Check the length before you index or slice."
		}
		s.Fatal(f)
	}
	s.Note("", "every proper prefix of the message is rejected")
}

func TestDecode_SurvivesCorruptInput(t *testing.T) {
	s := story.Begin(t, "Decode never panics on a corrupt message.")
	r := newRegistry(s, "order", order{})
	good := encode(s, r, tea)
	for at := range good {
		for _, junk := range []string{"\x00", "\x80", "\xff", strings.Repeat("\xff", 9) + "\x01"} {
			data := []byte(string(good))
			copy(data[at:], junk)
			if _, panicked, _ := decode(r, data); panicked != nil {
				s.Fatal(story.Failure{
					Misconception: "a-length-is-never-negative",
					Happened:      fmt.Sprintf("A message was overwritten with % x at offset %d.", junk, at),
					Got:           fmt.Sprint("panic: ", panicked), Want: "no panic",
					Lesson: "A length from the network can have any value. Can it overflow when you convert it or add to it?",
					Otherwise: "Decode panicked. Whatever the bytes are, it must return a value or an error, so check every length " +
						"before you use it.",
					Read: "untrusted-input",
				}.If(regexp.MustCompile(`[[:]-\d`).MatchString(fmt.Sprint(panicked))))
			}
		}
	}
}

func TestEncode_DoesNotReuseBuffer(t *testing.T) {
	s := story.Begin(t, "Encoding a message doesn't overwrite an earlier result.")
	r := newRegistry(s, "order", order{})
	first := encode(s, r, tea)
	before := string(first)
	encode(s, r, order{Item: "rum", Count: 9, Notes: []string{"brown", "proof"}})
	if string(first) != before {
		s.Fatal(story.Failure{
			Misconception: "one-buffer-for-all",
			Happened:      "The bytes of one order changed when a second order was encoded.", Got: fmt.Sprintf("%q", first), Want: fmt.Sprintf("%q", before),
			Lesson: "Encoded messages may wait in a queue, so don't reuse their memory.", Read: "ownership-of-the-result",
		})
	}
}

func TestEncode_ConcurrentCalls(t *testing.T) {
	s := story.Begin(t, "Concurrent calls to Encode don't affect each other.")
	r, slow := newRegistry(s, "order", order{}), raw
	slow.Marshal = func(value any) ([]byte, error) {
		done := make(chan struct{})
		go func() { _, _ = r.Encode(tea); close(done) }()
		hang.Wait(done, 50*time.Millisecond) // the other call may be waiting for a lock
		return raw.Marshal(value)
	}
	_ = r.Register("picture", slow)
	if got, panicked, err := decode(r, encode(s, r, picture("cat"))); got != picture("cat") {
		s.Fatal(story.Failure{
			Misconception: "one-scratch-buffer",
			Happened:      "While one goroutine was encoding a picture, another encoded an order.", Got: describe(got, panicked, err), Want: "the picture",
			Lesson: "Concurrent calls must not write to the same memory. Does Encode modify a field of the Registry?", Read: "ownership-of-the-result",
		})
	}
}

func TestRegister_RejectsDuplicates(t *testing.T) {
	s := story.Begin(t, "Each name has one type, and each type has one name.")
	r := newRegistry(s, "order", order{})
	for _, again := range []struct {
		name    string
		example any
	}{{"order", invoice{}}, {"purchase", order{}}} {
		if err := r.Register(again.name, codec.JSON(again.example)); s.Did(fmt.Sprintf("Register(%q, %T)", again.name, again.example), err) == nil {
			s.Fatal(story.Failure{
				Misconception: "the-last-one-wins",
				Happened:      "The type order was registered as \"order\", and then the name or the type was registered again.", Got: "no error", Want: "an error",
				Lesson: "Two packages may choose the same name by accident. The other node would then decode an invoice as an order.", Read: "type-names",
			})
		}
	}
	if got, panicked, err := decode(r, encode(s, r, tea)); panicked != nil || err != nil || !reflect.DeepEqual(got, tea) {
		s.Fatal(story.Failure{Happened: "A failed call to Register changed an existing registration.", Got: describe(got, panicked, err), Want: fmt.Sprintf("%#v", tea), Lesson: "A failed call must leave the registry unchanged.", Read: "type-names"})
	}
	if _, err := r.Encode(invoice{}); !s.Is(err, codec.ErrUnknownType) {
		s.Fatal(story.Failure{Happened: "Encode accepts invoice, although its registration failed.", Got: err, Want: codec.ErrUnknownType, Lesson: "A failed call must leave the registry unchanged.", Read: "type-names"})
	}
	if err := r.Register("purchase", codec.JSON(purchase{})); err != nil {
		s.Fatal(story.Failure{
			Misconception: "half-a-registration",
			Happened:      "Register rejected the name purchase for a different type, after an earlier attempt to use that name had failed.", Got: err, Want: "no error",
			Lesson: "A failed call must leave the registry unchanged, so the name is still available.", Read: "type-names",
		})
	}
}

func TestRegister_DistinguishesTypesWithSameName(t *testing.T) {
	s := story.Begin(t, "Two types with the same Go name can both be registered.")
	r := newRegistry(s, "order", order{})
	type order struct{ Table int } // prints the same as the outer order
	f := story.Failure{
		Misconception: "a-type-is-what-it-is-called",
		Happened:      "Two different types are both called order in Go. Each was registered under its own name.",
		Lesson:        "Different types can print the same. What do you use as the map key for a type?", Read: "type-names",
	}
	if err := r.Register("restaurant.order", codec.JSON(order{})); s.Did(`Register("restaurant.order", the other order)`, err) != nil {
		f.Got, f.Want = err, "no error"
		s.Fatal(f)
	}
	for _, message := range []any{tea, order{Table: 5}} {
		if got, panicked, err := decode(r, encode(s, r, message)); panicked != nil || err != nil || !reflect.DeepEqual(got, message) {
			f.Got, f.Want = describe(got, panicked, err), fmt.Sprintf("%#v", message)
			s.Fatal(f)
		}
	}
}

func TestRegister_AcceptsAnyBytesInName(t *testing.T) {
	s := story.Begin(t, "A name may contain any bytes and be up to 255 bytes long.")
	for _, name := range []string{"shop:order", "order/2", "a b\n", "\x00", "{", "2", "\xff\xfe", strings.Repeat("n", 255)} {
		r := newRegistry(s, name, order{})
		got, panicked, err := decode(r, encode(s, r, tea))
		if panicked != nil || err != nil || !reflect.DeepEqual(got, tea) {
			f := story.Failure{
				Misconception: "a-name-ends-at-a-colon",
				Happened:      "The type order is registered as " + short(name) + ".", Got: describe(got, panicked, err), Want: fmt.Sprintf("%#v", tea),
				Lesson: "How does Decode find the end of the name? Could your separator appear inside a name?", Read: "type-names",
			}
			if len(name) == 255 {
				f.Misconception, f.Lesson = "", "Shorter names work. Does arithmetic on a byte overflow somewhere?"
			} else if name == "\xff\xfe" {
				f.Misconception, f.Lesson = "", "This name isn't valid UTF-8. Does your format preserve its bytes?"
			}
			s.Fatal(f)
		}
	}
	r := newRegistry(s, "order", order{})
	for _, name := range []string{"", strings.Repeat("n", 256), strings.Repeat("é", 128)} {
		if err := r.Register(name, codec.JSON(invoice{})); s.Did("Register("+short(name)+", invoice)", err) == nil {
			f := story.Failure{Happened: fmt.Sprintf("Register accepted a name of %d bytes.", len(name)), Got: "no error", Want: "an error", Lesson: "A name must be 1 to 255 bytes long.", Read: "type-names"}
			if strings.HasPrefix(name, "é") {
				f.Misconception, f.Lesson = "counts-characters", "The limit is in bytes, and each of these 128 characters takes two."
			}
			s.Fatal(f)
		}
	}
}

// The receiver's type may lack fields that the sender's has.
func TestLimitation_UnknownFieldsAreDropped(t *testing.T) {
	story.Seeds(t, 10, "Fields that the receiver's type doesn't have are dropped silently.", func(_ *testing.T, s *story.Story, rng *rand.Rand) {
		type older struct{ Item string }
		here, there := newRegistry(s, "order", order{}), newRegistry(s, "order", older{})
		sent := order{Item: "tea", Count: 1 + rng.IntN(9)}
		got, _, err := decode(there, encode(s, here, sent))
		s.Note("", "a node whose order type has no Count decodes it: %+v, %v", got, err)
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestDecode_ConcurrentCalls(t *testing.T) {
	s := story.Begin(t, "Decode is safe for concurrent use.")
	r := newRegistry(s, "order", order{})
	data := encode(s, r, tea)
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() { _, _, _ = decode(r, data) })
		all.Go(func() { _, _ = r.Encode(tea) })
	}
	all.Wait()
}
