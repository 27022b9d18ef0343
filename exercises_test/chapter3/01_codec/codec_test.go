package codec_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	codec "github.com/protocluster/workshop/chapters/chapter3/01_codec"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

type (
	order struct {
		Item  string
		Count int
		Notes []string
	}
	invoice struct{ Total int }
	// purchase is what another program calls an order.
	purchase struct {
		Item  string
		Count int
		Notes []string
	}
)

var tea = order{Item: "tea", Count: 2, Notes: []string{"green", "loose"}}

// known returns a registry that has a type under a name.
func known(s *story.Story, name string, example any) *codec.Registry {
	r := codec.New()
	register(s, r, name, example)
	return r
}

// alive is a message that says all by its type, and needs no bytes.
type alive struct{}

var nothing = codec.Codec{
	Type:      reflect.TypeFor[alive](),
	Marshal:   func(any) ([]byte, error) { return nil, nil },
	Unmarshal: func([]byte) (any, error) { return alive{}, nil },
}

// picture is a message whose bytes are no JSON.
type picture string

var raw = codec.Codec{
	Type:      reflect.TypeFor[picture](),
	Marshal:   func(value any) ([]byte, error) { return []byte(value.(picture)), nil },
	Unmarshal: func(data []byte) (any, error) { return picture(data), nil },
}

// register has to work.
func register(s *story.Story, r *codec.Registry, name string, example any) {
	s.Need(s.Did(fmt.Sprintf("Register(%s, %T)", short(name), example), r.Register(name, codec.JSON(example))), story.Failure{
		Happened: "A new name for a new type was refused.", Lesson: "Only a name or a type that is there already is an error.", Read: "names",
	})
}

func short(name string) string {
	const most = 20
	if len(name) <= most {
		return fmt.Sprintf("%q", name)
	}
	return fmt.Sprintf("%q… of %d bytes", name[:3], len(name))
}

// encode has to work.
func encode(s *story.Story, r *codec.Registry, message any) []byte {
	data, err := r.Encode(message)
	s.Need(s.Did(fmt.Sprintf("Encode(%v)", message), err), story.Failure{Happened: "A message of a registered type was refused.", Lesson: "Its type has a name.", Read: "what-to-write"})
	return data
}

// decode makes an error of a panic.
func decode(r *codec.Registry, data []byte) (message any, panicked any, err error) {
	defer func() { panicked = recover() }()
	message, err = r.Decode(data)
	return message, nil, err
}

// came says what came out of decode.
func came(message, panicked any, err error) string {
	if panicked != nil {
		return fmt.Sprint("a panic: ", panicked)
	}
	return fmt.Sprintf("%#v, %v", message, err)
}

func TestEncode_AndBack(t *testing.T) {
	s := story.Begin(t, "A message is the same on the other side.")
	here := known(s, "order", order{})
	register(s, here, "text", "")
	there := known(s, "text", "")
	register(s, there, "order", order{})
	for _, r := range []*codec.Registry{here, there} {
		for name, c := range map[string]codec.Codec{"alive": nothing, "picture": raw} {
			s.Need(r.Register(name, c), story.Failure{Happened: "A new name for a new type was refused.", Lesson: "Its Codec is its own affair.", Read: "names"})
		}
	}
	if data, err := here.Encode(picture("\xff\xd8")); err != nil {
		s.Fatal(story.Failure{
			Misconception: "all-bytes-are-json",
			Happened:      "A picture was to be sent. Its Codec makes other bytes than JSON.", Got: fmt.Sprintf("%q, %v", data, err), Want: "no error",
			Lesson: "Which bytes a type needs is for its Codec to say. You only carry them.", Read: "what-to-write",
		})
	}
	for _, message := range []any{tea, "two teas, please", "", order{}, alive{}, picture("\xff\xd8")} {
		data := encode(s, here, message)
		got, panicked, err := decode(there, data)
		if err != nil || panicked != nil || !reflect.DeepEqual(got, message) {
			s.Fatal(story.Failure{
				Happened: "A message was encoded on one node and decoded on another.", Got: came(got, panicked, err), Want: fmt.Sprintf("%#v", message),
				Lesson: "The bytes are all that the other node has. What does it need to know to make a value of them?", Read: "what-to-write",
			})
		}
	}
}

func TestEncode_AnUnknownTypeIsTold(t *testing.T) {
	s := story.Begin(t, "Who sends a message of an unknown type is told so, at once.")
	r := known(s, "order", order{})
	encode(s, r, tea)
	data, err := r.Encode(invoice{Total: 7})
	if !errors.Is(s.Did("Encode(invoice)", err), codec.ErrUnknownType) {
		s.Fatal(story.Failure{
			Misconception: "drops-what-it-cannot-encode",
			Happened:      "Nobody had registered invoice.", Got: fmt.Sprintf("%d bytes, %v", len(data), err), Want: codec.ErrUnknownType,
			Lesson: "The sender is the only one who can mend it, and this is the only moment at which he is there.", Read: "unknown-types",
		})
	}
	if data, err := r.Encode(&tea); !errors.Is(s.Did("Encode(&order)", err), codec.ErrUnknownType) {
		s.Fatal(story.Failure{
			Misconception: "a-pointer-is-its-value",
			Happened:      "order was registered, and somebody sends a pointer to one.", Got: fmt.Sprintf("%d bytes, %v", len(data), err), Want: codec.ErrUnknownType,
			Lesson: "The other side would get an order, and its type switch has a case for *order. They are two types.", Read: "unknown-types",
		})
	}
	if !strings.Contains(err.Error(), "invoice") {
		s.Fatal(story.Failure{Happened: "The error does not name the type.", Got: err, Want: "one with the word invoice", Lesson: "Of a hundred types, which one does he have to register?", Read: "unknown-types"})
	}
}

func TestEncode_AValueThatCannotCross(t *testing.T) {
	s := story.Begin(t, "Who sends a value that its Codec refuses is told why.")
	r := known(s, "reading", 0.0)
	encode(s, r, 36.6)
	if data, err := r.Encode(math.NaN()); s.Did("Encode(NaN)", err) == nil {
		s.Fatal(story.Failure{
			Happened: "JSON has no way to write that something is no number.", Got: fmt.Sprintf("%q, no error", data), Want: "the error of Marshal",
			Lesson: "Marshal returns an error, too. Who wants to know it?", Read: "unknown-types",
		})
	}
}

func TestDecode_AnotherProgram(t *testing.T) {
	s := story.Begin(t, "The name on the wire is what two programs agree on, not how their types are called.")
	shop := known(s, "order", order{})
	store := known(s, "order", purchase{})
	data := encode(s, shop, tea)
	got, panicked, err := decode(store, data)
	if want := purchase(tea); panicked != nil || err != nil || !reflect.DeepEqual(got, want) {
		s.Fatal(story.Failure{
			Misconception: "names-types-by-package-path",
			Happened:      "The shop's program calls the type order, and the store's calls it purchase. Both registered it as \"order\".",
			Got:           came(got, panicked, err), Want: fmt.Sprintf("%#v", want),
			Lesson: "A type is renamed, or moves to another package, on a Tuesday. The other node runs the program of Monday.", Read: "names",
		})
	}
}

func TestDecode_AnUnknownName(t *testing.T) {
	s := story.Begin(t, "A name that a node does not know is an error, and no message.")
	here := known(s, "order", order{})
	there := known(s, "invoice", invoice{})
	got, panicked, err := decode(there, encode(s, here, tea))
	if !errors.Is(s.Did("Decode on a node without orders", err), codec.ErrUnknownType) || panicked != nil {
		s.Fatal(story.Failure{
			Misconception: "guesses-what-it-does-not-know",
			Happened:      "An order came to a node that knows none.", Got: came(got, panicked, err), Want: codec.ErrUnknownType,
			Lesson: "The actor's type switch has no case for what you made up. Who finds out that the order is lost?", Read: "unknown-types",
		})
	}
}

func TestDecode_AnotherVersion(t *testing.T) {
	s := story.Begin(t, "Bytes of another version are not read by the rules of this one.")
	r := known(s, "order", order{})
	data := encode(s, r, tea)
	if len(data) == 0 || data[0] != codec.Version {
		s.Fatal(story.Failure{Happened: "The first byte of a message is not its version.", Got: fmt.Sprintf("% x", data[:min(len(data), 4)]), Want: codec.Version, Lesson: "Whoever reads it has to know how, before anything else.", Read: "the-version"})
	}
	data[0]++
	got, panicked, err := decode(r, data)
	if !errors.Is(s.Did("Decode of version 2", err), codec.ErrVersion) || panicked != nil {
		s.Fatal(story.Failure{
			Misconception: "the-version-is-for-later",
			Happened:      "A node of next year's version sent an order.", Got: came(got, panicked, err), Want: codec.ErrVersion,
			Lesson: "Today the two look alike. What does this program make of it when they do not?", Read: "the-version",
		})
	}
	data[0] = codec.Version - 1
	if got, panicked, err := decode(r, data); !errors.Is(err, codec.ErrVersion) || panicked != nil {
		s.Fatal(story.Failure{
			Misconception: "older-is-fine",
			Happened:      "A node of an older version sent an order.", Got: came(got, panicked, err), Want: codec.ErrVersion,
			Lesson: "This program knows the rules of one version. Where would it have those of an older one?", Read: "the-version",
		})
	}
}

func TestDecode_HalfAMessage(t *testing.T) {
	s := story.Begin(t, "Half a message is an error, wherever it is cut.")
	r := known(s, "order", order{})
	data := encode(s, r, tea)
	for n := range data {
		got, panicked, err := decode(r, data[:n:n])
		if panicked == nil && err != nil {
			continue
		}
		f := story.Failure{
			Happened: fmt.Sprintf("Only the first %d of %d bytes came.", n, len(data)), Got: came(got, panicked, err), Want: "an error",
			Lesson: "What comes from the network may be anything.", Read: "bytes-from-others",
		}
		if panicked != nil {
			f.Misconception, f.Got = "panics-on-short-input", fmt.Sprint("panic: ", panicked)
			f.Lesson = "Anybody who can connect can send you two bytes. What does that cost him, and what you?"
		}
		s.Fatal(f)
	}
	s.Note("", "each of its beginnings is an error")
}

func TestEncode_BytesAreTheCallers(t *testing.T) {
	s := story.Begin(t, "What was encoded stays as it is when the next message is.")
	r := known(s, "order", order{})
	first := encode(s, r, tea)
	before := string(first)
	encode(s, r, order{Item: "rum", Count: 9, Notes: []string{"brown", "proof"}})
	if string(first) != before {
		s.Fatal(story.Failure{
			Misconception: "one-buffer-for-all",
			Happened:      "Two teas were encoded, and then nine rums, before the first was sent.", Got: fmt.Sprintf("%q", first), Want: fmt.Sprintf("%q", before),
			Lesson: "Encoded messages wait in a queue. Whose memory do they wait in?", Read: "bytes-for-others",
		})
	}
}

func TestRegister_ANameMeansOneType(t *testing.T) {
	s := story.Begin(t, "A name means one type, and a type has one name.")
	r := known(s, "order", order{})
	for _, again := range []struct {
		name    string
		example any
	}{{"order", invoice{}}, {"purchase", order{}}} {
		if err := r.Register(again.name, codec.JSON(again.example)); s.Did(fmt.Sprintf("Register(%q, %T)", again.name, again.example), err) == nil {
			s.Fatal(story.Failure{
				Misconception: "the-last-one-wins",
				Happened:      "\"order\" was registered for the type order, and then one of the two again.", Got: "no error", Want: "an error",
				Lesson: "Two packages of one program may choose the same word. What does the other node make of an invoice that is called order?", Read: "names",
			})
		}
	}
	if got, panicked, err := decode(r, encode(s, r, tea)); panicked != nil || err != nil || !reflect.DeepEqual(got, tea) {
		s.Fatal(story.Failure{Happened: "A Register that failed has changed what was there.", Got: came(got, panicked, err), Want: fmt.Sprintf("%#v", tea), Lesson: "A failed call must leave the existing timeout unchanged.", Read: "names"})
	}
	if _, err := r.Encode(invoice{}); !errors.Is(err, codec.ErrUnknownType) {
		s.Fatal(story.Failure{Happened: "invoice was refused by Register, and Encode takes it.", Got: err, Want: codec.ErrUnknownType, Lesson: "A failed call must leave the existing timeout unchanged.", Read: "names"})
	}
	if err := r.Register("purchase", codec.JSON(purchase{})); err != nil {
		s.Fatal(story.Failure{
			Misconception: "half-a-registration",
			Happened:      "Register had refused the name purchase for a type that has one. Now it refuses it for another type.", Got: err, Want: "no error",
			Lesson: "An error changes nothing: the name is still free.", Read: "names",
		})
	}
}

func TestRegister_TwoTypesCalledAlike(t *testing.T) {
	s := story.Begin(t, "Two types are two, even if Go writes them alike.")
	r := known(s, "order", order{})
	type order struct{ Table int } // as that of another package
	f := story.Failure{
		Misconception: "a-type-is-what-it-is-called",
		Happened:      "A shop has a type order, and so has the restaurant in it. Each was registered under a name of its own.",
		Lesson:        "Go prints both alike, and knows that they are two. By what do you find the name of a type?", Read: "names",
	}
	if err := r.Register("restaurant.order", codec.JSON(order{})); s.Did(`Register("restaurant.order", the other order)`, err) != nil {
		f.Got, f.Want = err, "no error"
		s.Fatal(f)
	}
	for _, message := range []any{tea, order{Table: 5}} {
		if got, panicked, err := decode(r, encode(s, r, message)); panicked != nil || err != nil || !reflect.DeepEqual(got, message) {
			f.Got, f.Want = came(got, panicked, err), fmt.Sprintf("%#v", message)
			s.Fatal(f)
		}
	}
}

func TestRegister_AnyNameWillDo(t *testing.T) {
	s := story.Begin(t, "A name may have any characters, and up to 255 bytes.")
	for _, name := range []string{"shop:order", "order/2", "a b\n", "\x00", "{", "2", "\xff\xfe", strings.Repeat("n", 255)} {
		r := known(s, name, order{})
		got, panicked, err := decode(r, encode(s, r, tea))
		if panicked != nil || err != nil || !reflect.DeepEqual(got, tea) {
			f := story.Failure{
				Misconception: "a-name-ends-at-a-colon",
				Happened:      "An order has the name " + short(name) + ".", Got: came(got, panicked, err), Want: fmt.Sprintf("%#v", tea),
				Lesson: "By what does the reader know where the name ends? Can that be part of a name?", Read: "names",
			}
			if len(name) == 255 {
				f.Misconception, f.Lesson = "", "Shorter names came through. Where does a number that is a byte, or a sum of bytes, become greater than 255?"
			}
			s.Fatal(f)
		}
	}
	r := known(s, "order", order{})
	for _, name := range []string{"", strings.Repeat("n", 256)} {
		if err := r.Register(name, codec.JSON(invoice{})); s.Did("Register("+short(name)+", invoice)", err) == nil {
			s.Fatal(story.Failure{Happened: "A name of no bytes, or of 256, was taken.", Got: "no error", Want: "an error", Lesson: "How long can a name be that your format has room for?", Read: "names"})
		}
	}
}

// What is not guaranteed: that the other node has room for all that was sent.
func TestLedger_AnOlderType(t *testing.T) {
	story.Seeds(t, 10, "Fields that the other node's type does not have are lost, and nobody is told.", func(_ *testing.T, s *story.Story, rng *rand.Rand) {
		type older struct{ Item string }
		here, there := known(s, "order", order{}), known(s, "order", older{})
		sent := order{Item: "tea", Count: 1 + rng.IntN(9)}
		got, _, err := decode(there, encode(s, here, sent))
		s.Need(err, story.Failure{Happened: "An order came to a node whose type has fewer fields.", Lesson: "JSON leaves out what it has no field for.", Read: "what-this-does-not-guarantee"})
		s.Note("", "the other node, whose program is older, gets %+v: how many?", got)
	})
}
