package codec

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

type jobQueue struct{ Next *[4]int }

func TestBorrowed_KeepsRemovedMemoryOnlyForTheMessagesThatHaveSeenIt(t *testing.T) {
	var b Borrowed
	first := new([4]int)
	queue := &jobQueue{first}
	b.Add("listener", queue, nil, nil)

	// The calls overlap, and each replaces the job.
	var older *[4]int
	for call := range 100 {
		previous := queue.Next
		queue.Next = new([4]int)
		b.Add(call, queue, nil, nil)
		b.Release(call - 1)

		assert.True(t, b.SharesMemoryWith(previous), "the call may have taken it out")
		assert.Equal(t, older == first, b.SharesMemoryWith(older))
		assert.LessOrEqual(t, len(b.removed), 2)
		older = previous
	}

	b.Release("listener")
	assert.False(t, b.SharesMemoryWith(first))
}

func TestBorrowed_PassesRemovedMemoryToAnEarlierMessage(t *testing.T) {
	var b Borrowed
	job := new([4]int)
	queue := &jobQueue{job}
	b.Add("earlier", queue, nil, nil)
	b.Add("later", queue, nil, nil)
	queue.Next = nil
	b.Add("worker", queue, nil, nil)

	b.Release("worker")
	b.Release("later")
	assert.True(t, b.SharesMemoryWith(job))
	b.Release("earlier")
	assert.False(t, b.SharesMemoryWith(job))
}

func TestBorrowed_CoversWhatAContinuationAddsToAValueThatHasMovedIntoAMap(t *testing.T) {
	type desk struct{ Current *jobQueue }
	var b Borrowed
	queue := new(jobQueue)
	state := &desk{queue}
	b.Add("call", state, nil, nil)

	state.Current = nil
	entry := any(queue)
	queue.Next = new([4]int)
	b.Add("call", state, nil, []*any{&entry})
	assert.True(t, b.SharesMemoryWith(queue.Next))
}
