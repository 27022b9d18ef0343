package frames_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	frames "github.com/protocluster/workshop/chapters/chapter3/02_frames"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// stream returns the payloads as a sequence of frames.
func stream(s *story.Story, payloads ...string) []byte {
	var b bytes.Buffer
	for _, p := range payloads {
		s.Need(s.Did(fmt.Sprintf("Write(%s)", short(p)), frames.Write(&b, []byte(p))), story.Failure{
			Happened: "Write failed for a small payload.", Lesson: "Reject a payload only if it exceeds Limit.", Read: "the-frame-format",
		})
	}
	return b.Bytes()
}

func short(payload string) string {
	const most = 20
	if len(payload) <= most {
		return fmt.Sprintf("%q", payload)
	}
	return fmt.Sprintf("%d bytes", len(payload))
}

// read reads frames until Read returns an error.
func read(r io.Reader) (payloads []string, err error) {
	const most = 100 // in case Read never returns an error
	for range most {
		payload, err := frames.Read(r)
		if err != nil {
			return payloads, err
		}
		payloads = append(payloads, string(payload))
	}
	return payloads, errors.New("no EOF")
}

// expect fails the test with f unless r yields the payloads in want, followed by io.EOF.
// The failure keeps its explanation only if symptom accepts the payloads that were read.
func expect(s *story.Story, r io.Reader, want []string, symptom func(got []string) bool, f story.Failure) {
	if got, err := read(r); !errors.Is(err, io.EOF) || !slices.Equal(got, want) {
		f.Got, f.Want = fmt.Sprintf("%.60q, then %v", got, err), fmt.Sprintf("%.60q, then EOF", want)
		s.Fatal(f.If(symptom(got)))
	}
}

// onlyFirst reports whether the frame "one" was read, and nothing after it.
func onlyFirst(got []string) bool { return slices.Equal(got, []string{"one"}) }

func TestWrite_UsesLengthPrefix(t *testing.T) {
	s := story.Begin(t, "A frame is a four-byte big-endian length followed by the payload.")
	long := strings.Repeat("x", 0x010203)
	for _, frame := range []struct{ head, payload string }{{"\x00\x00\x00\x03", "tea"}, {"\x00\x00\x00\x00", ""}, {"\x00\x01\x02\x03", long}} {
		head, payload := frame.head, frame.payload
		if got := stream(s, payload); string(got) != head+payload {
			s.Fatal(story.Failure{
				Happened: "A payload of " + fmt.Sprint(len(payload)) + " bytes was written.", Got: fmt.Sprintf("%.20q", got), Want: fmt.Sprintf("%.20q", head+payload),
				Lesson: "Follow the format exactly. The other node may run a different program on different hardware.", Read: "the-frame-format",
			})
		}
	}
}

func TestRead_HandlesShortReads(t *testing.T) {
	s := story.Begin(t, "Read reassembles a frame no matter how the network splits it.")
	payloads := []string{"one", "two, which is longer", "three"}
	data := stream(s, payloads...)
	for _, arrival := range []struct {
		how string
		r   io.Reader
	}{
		{"all at once", bytes.NewReader(data)},
		{"one byte at a time", iotest.OneByteReader(bytes.NewReader(data))},
		{"in halves", iotest.HalfReader(bytes.NewReader(data))},
	} {
		symptom := func(got []string) bool { return arrival.how != "all at once" || len(got) == 1 && !onlyFirst(got) }
		expect(s, arrival.r, payloads, symptom, story.Failure{
			Misconception: "one-read-is-one-message",
			Happened:      "Three frames arrived " + arrival.how + ".",
			Lesson: "Read must return whole frames however the bytes arrive. One call to r.Read may return fewer bytes than you " +
				"asked for, so check how you read both the header and the payload.",
			Otherwise: "Read must return each payload whole and in order, however the bytes arrive, and then io.EOF.",
			Read:      "reading-from-a-stream",
		})
	}
}

func TestRead_DoesNotReadAhead(t *testing.T) {
	s := story.Begin(t, "Read consumes exactly one frame.")
	data := stream(s, "one", "two", "three")
	r := bytes.NewReader(data)
	if first, err := frames.Read(r); s.Did("Read", err) != nil || r.Len() != len(data)-len("one")-frames.Head {
		s.Fatal(story.Failure{
			Misconception: "a-new-buffer-each-time",
			Happened:      "Read was called once on a stream of three frames.",
			Got:           fmt.Sprintf("%d bytes remain", r.Len()), Want: len(data) - len("one") - frames.Head,
			Lesson:    "Any bytes that you read ahead and don't return are lost to the next call.",
			Otherwise: "Read must consume exactly one frame, its header and its payload, and return the payload.",
			Read:      "reading-from-a-stream",
		}.If(r.Len() == 0 && string(first) == "one"))
	}
}

func TestRead_ReturnsFinalFrame(t *testing.T) {
	s := story.Begin(t, "Read returns the last frame even if io.EOF arrives with it.")
	payloads := []string{"one", "goodbye"}
	expect(s, iotest.DataErrReader(bytes.NewReader(stream(s, payloads...))), payloads, onlyFirst, story.Failure{
		Misconception: "loses-the-last-frame",
		Happened:      "The other node sent a final frame and closed the connection. One call to r.Read returned both the last bytes and io.EOF.",
		Lesson:        "An io.Reader may return data and an error together. Process the data first.",
		Otherwise:     "Read must return each payload whole and in order, however the bytes arrive, and then io.EOF.",
		Read:          "end-of-stream",
	})
}

func TestRead_AcceptsEmptyPayload(t *testing.T) {
	s := story.Begin(t, "A frame may have an empty payload.")
	payloads := []string{"one", "", "three"}
	expect(s, bytes.NewReader(stream(s, payloads...)), payloads, onlyFirst, story.Failure{
		Misconception: "nothing-is-the-end",
		Happened:      "The second of three frames was empty.",
		Lesson:        "An empty message can be meaningful, for example as a heartbeat. It doesn't mark the end of the stream.",
		Otherwise:     "Read must return each payload whole and in order, however the bytes arrive, and then io.EOF.",
		Read:          "end-of-stream",
	})
}

func TestRead_RejectsTruncatedFrame(t *testing.T) {
	s := story.Begin(t, "Read returns io.ErrUnexpectedEOF for a truncated frame.")
	data := stream(s, "one", "pay 100 to Ann")
	second := len("one") + frames.Head
	for end := second + 1; end < len(data); end++ {
		got, err := read(bytes.NewReader(data[:end]))
		if errors.Is(err, io.ErrUnexpectedEOF) && len(got) == 1 {
			continue
		}
		f := story.Failure{
			Happened: fmt.Sprintf("The connection broke %d bytes into the second frame.", end-second), Got: fmt.Sprintf("%.60q, then %v", got, err), Want: "the first frame, then io.ErrUnexpectedEOF",
			Lesson: "A partial message must never be delivered.", Read: "end-of-stream",
		}
		switch {
		case len(got) > 1:
			f.Misconception, f.Lesson = "half-a-frame-will-do", "The header gives the length of the payload. Check that all of it arrived."
		case errors.Is(err, io.EOF):
			f.Misconception = "every-end-is-a-good-end"
			f.Lesson = "io.EOF means that the stream ended cleanly between frames. This one ended inside a frame."
		}
		s.Fatal(f)
	}
	s.Note("", "Read reports an error at every truncation point")
}

func TestRead_RejectsOversizedFrame(t *testing.T) {
	s := story.Begin(t, "Read rejects an oversized frame without allocating memory for it.")
	stream(s, "one")
	const announced = 256 << 20
	head := binary.BigEndian.AppendUint32(nil, announced)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := frames.Read(bytes.NewReader(append(head, "tiny"...)))
	runtime.ReadMemStats(&after)
	s.Note("", "a header announces %d MiB, followed by four bytes: %v", announced>>20, err)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated >= frames.Limit {
		s.Fatal(story.Failure{
			Misconception: "allocates-what-the-length-says",
			Happened:      "A header announced a payload of 256 MiB.",
			Got:           fmt.Sprint(allocated>>20, " MiB allocated"), Want: "ErrTooLarge, with nothing allocated",
			Lesson: "The sender controls the length, and a hundred connections could each do the same. Check the limit " +
				"before you allocate.",
			Otherwise: "If the header announces more than Limit bytes, Read must return an error that matches ErrTooLarge before it " +
				"reads the payload.",
			Read: "the-size-limit",
		}.If(allocated >= announced))
	}
	if !s.Is(err, frames.ErrTooLarge) {
		s.Fatal(story.Failure{Happened: "A header announced a payload larger than Limit.", Got: err, Want: frames.ErrTooLarge, Lesson: "The reader must enforce the limit.", Read: "the-size-limit"})
	}
	var got string
	func() {
		defer func() {
			if v := recover(); v != nil {
				got = fmt.Sprint("panic: ", v)
			}
		}()
		_, err := frames.Read(strings.NewReader("\xff\xff\xff\xff"))
		if !s.Is(err, frames.ErrTooLarge) {
			got = fmt.Sprint(err)
		}
	}()
	if got != "" {
		s.Fatal(story.Failure{
			Misconception: "less-than-nothing",
			Happened:      "A header announced a length of 0xffffffff, about four gigabytes.",
			Got:           got, Want: frames.ErrTooLarge,
			Lesson: "As an int32, that number is -1, which passes a check against Limit. Keep the length unsigned.",
			Otherwise: "If the header announces more than Limit bytes, Read must return an error that matches ErrTooLarge before it " +
				"reads the payload.",
			Read: "the-size-limit",
		}.If(strings.HasPrefix(got, "panic")))
	}
}

func TestRead_EnforcesExactLimit(t *testing.T) {
	s := story.Begin(t, "Read rejects a payload that is one byte over the limit.")
	stream(s, "one")
	frame := append(binary.BigEndian.AppendUint32(nil, frames.Limit+1), make([]byte, frames.Limit+1)...)
	if _, err := frames.Read(bytes.NewReader(frame)); !s.Is(err, frames.ErrTooLarge) {
		s.Fatal(story.Failure{
			Misconception: "the-header-adds-to-the-limit",
			Happened:      "A frame arrived with a payload of Limit+1 bytes.",
			Got:           fmt.Sprint(err), Want: frames.ErrTooLarge,
			Lesson: "The length in the header counts only the payload, so compare it with Limit itself.",
			Otherwise: "If the header announces more than Limit bytes, Read must return an error that matches ErrTooLarge before it " +
				"reads the payload.",
			Read: "the-size-limit",
		}.If(err == nil))
	}
}

func TestWrite_EnforcesLimit(t *testing.T) {
	s := story.Begin(t, "Write accepts a payload of exactly Limit bytes and rejects a larger one.")
	largest := strings.Repeat("x", frames.Limit)
	expect(s, bytes.NewReader(stream(s, largest)), []string{largest}, func(got []string) bool { return got == nil }, story.Failure{
		Happened: "A payload had exactly Limit bytes.", Lesson: "The limit is inclusive.", Read: "the-size-limit",
	})
	var sent bytes.Buffer
	err := s.Did("Write(Limit+1 bytes)", frames.Write(&sent, make([]byte, frames.Limit+1)))
	if !s.Is(err, frames.ErrTooLarge) || sent.Len() > 0 {
		s.Fatal(story.Failure{
			Misconception: "the-reader-will-tell",
			Happened:      "A payload was one byte over the limit.",
			Got:           fmt.Sprintf("%d bytes sent, %v", sent.Len(), err), Want: frames.ErrTooLarge,
			Lesson: "The reader would reject the frame and lose its place in the stream. That breaks the connection for " +
				"every other message too.",
			Otherwise: "For a payload over Limit, Write must return an error that matches ErrTooLarge, and write nothing.",
			Read:      "the-size-limit",
		}.If(sent.Len() > 0))
	}
}

// calls counts calls to Write.
type calls struct{ count int }

func (c *calls) Write(p []byte) (int, error) {
	c.count++
	return len(p), nil
}

func TestWrite_MakesSingleCall(t *testing.T) {
	s := story.Begin(t, "Write makes a single call to w.Write, so concurrent frames don't interleave.")
	stream(s, "one")
	for _, payload := range []string{"pay 100 to Ann", strings.Repeat("x", frames.Limit)} {
		var c calls
		if err := frames.Write(&c, []byte(payload)); err != nil || c.count != 1 {
			f := story.Failure{
				Misconception: "head-and-payload-apart",
				Happened:      "A frame was written with a payload of " + short(payload) + ".",
				Got:           fmt.Sprintf("%d calls to w.Write, %v", c.count, err), Want: "one call",
				Lesson:    "Another goroutine's frame could land between your two calls, which would corrupt the stream.",
				Otherwise: "Write must pass the header and the payload to w.Write in exactly one call, even if the payload is empty.",
				Read:      "atomic-writes",
			}.If(c.count > 1)
			if len(payload) == frames.Limit && c.count > 1 {
				f.Misconception = "a-buffer-holds-it-all"
			}
			s.Fatal(f)
		}
	}
	text := []byte("tea and milk")
	if err := frames.Write(io.Discard, text[:3]); err != nil || string(text) != "tea and milk" {
		s.Fatal(story.Failure{
			Misconception: "what-is-behind-it-is-free",
			Happened:      `Write was called with the first three bytes of the slice "tea and milk".`,
			Got:           fmt.Sprintf("the slice is now %q, %v", text, err), Want: "the slice unchanged",
			Lesson:    "The payload may be part of a larger slice. If it has spare capacity, append overwrites the caller's data.",
			Otherwise: "Write must accept this payload, and leave the caller's slice unchanged.",
			Read:      "atomic-writes",
		}.If(err == nil))
	}
	broken := errors.New("broken pipe")
	if err := frames.Write(failing{broken}, []byte("x")); !s.Is(err, broken) {
		s.Fatal(story.Failure{Happened: "w.Write failed, but Write did not return its error.", Got: err, Want: broken, Lesson: "The caller needs the error to know that it must reconnect.", Read: "atomic-writes"})
	}
}

// failing is a writer that always returns an error.
type failing struct{ err error }

func (f failing) Write([]byte) (int, error) { return 0, f.err }

func TestRead_DoesNotReuseBuffer(t *testing.T) {
	s := story.Begin(t, "Reading a frame doesn't overwrite an earlier payload.")
	r := bytes.NewReader(stream(s, "Ann", "Bob"))
	first, err := frames.Read(r)
	s.Need(err, story.Failure{
		Happened: "Read failed on the first frame.",
		Lesson:   "Read must return the payload of a complete frame. Check that it decodes the header as Write encodes it.",
		Read:     "reading-from-a-stream",
	})
	if _, err := frames.Read(r); err != nil || string(first) != "Ann" {
		s.Fatal(story.Failure{
			Happened: "Two frames were read in sequence.",
			Got:      fmt.Sprintf("the first payload is now %q", first), Want: "Ann",
			Lesson: "A payload must keep its contents after the next Read. Check whether the two calls share memory.",
			Read:   "reading-from-a-stream",
		})
	}
}

// Framing does not detect a corrupt payload.
func TestLimitation_NoChecksum(t *testing.T) {
	story.Seeds(t, 10, "A bit flip in the payload goes undetected.", func(_ *testing.T, s *story.Story, rng *rand.Rand) {
		data := stream(s, "pay 100 to Ann")
		data[len("pay ")+frames.Head] ^= 1 << rng.IntN(4)
		got, err := frames.Read(bytes.NewReader(data))
		s.Note("", "one bit flips in transit; Read returns %q, %v", got, err)
	})
}
