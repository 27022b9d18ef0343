package persistence

import (
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
)

// This file computes a step's index keys, and enforces unique indexes. A step claims a key if it gives its identity a new key in a
// unique index. Such a step is saved at once and alone, so that it can still be undone if another identity has the key.

// computeIndexKeys computes the index keys of a step that has changed the state and will be saved. It sets sf.unstorableErr if the
// keys cannot be stored.
//
// It also checks that no other identity has a key that the step claims in a unique index. The store's own constraint
// decides only between simultaneous claims; see saveIfAddsUniqueKey.
func (sf *stepFinisher) computeIndexKeys() {
	s, w := sf.step, sf.workingCopy
	if w.index == nil || !sf.stateCompared || !s.savesOnReturn || sf.unstorableErr != nil {
		return
	}
	if unchanged := !w.differsFromBaseline(sf.encoded) && !w.pending.erase && len(w.pending.events) == 0; unchanged {
		return
	}
	if trial := s.MessageState; !trial.End(sf.facts).KeepChanges { // End changes its receiver, so ask a copy whether the step will be saved
		return
	}

	exists := len(w.pending.events) > 0 || !w.pending.erase && !w.staysUnsaved(s)
	sf.indexKeys, sf.unstorableErr = w.index.KeysWithClaims(w.value, sf.encoded.data, exists)
	if !index.HasClaims(sf.indexKeys) {
		return
	}

	sf.batch.commitWaiting() // a step with a claim is saved alone
	if sf.replier.fatalError() != nil {
		return
	}
	sf.unstorableErr, sf.uniqueCheckErr = w.index.CheckClaims(s.readContext(s.ctx), &sf.client, sf.indexKeys)
}

// addIndexKeys adds the step's index keys to c. A zero state is usually deleted, which deletes its entries too, so
// one that has keys is stored instead.
func (sf *stepFinisher) addIndexKeys(c *changes) (err error) {
	c.indexKeys = sf.indexKeys
	deletesState := c.hasState && c.state.JSON == nil
	if deletesState && slices.ContainsFunc(c.indexKeys, func(k driver.IndexKeys) bool { return len(k.Keys) > 0 }) {
		c.state, err = codec.AsValue(sf.workingCopy.codec.PrepareValue(sf.workingCopy.value))
	}
	return err
}

// saveIfAddsUniqueKey saves e at once if it claims a key in a unique index, and returns an error if another identity has just taken
// the key. Saving this early means that the step can then still be undone. Any other result is left in e for batch.commit to report.
func (sf *stepFinisher) saveIfAddsUniqueKey(e *finishedStep) error {
	if !index.HasClaims(e.indexKeys) || sf.replier.fatalError() != nil {
		return nil //nolint:nilerr // the commit reports an earlier failure
	}

	saveErr := sf.uniqueCheckErr
	if saveErr == nil {
		answersAnother := func(o heldAnswer) bool { return o.answerTo != nil && !sf.step.isAnswer(o) }
		if slices.ContainsFunc(sf.answers, answersAnother) {
			return nil // the answer to the other request may have to be stored in the same transaction
		}
		saveErr = sf.batch.saveAndTime(sf.step.ctx, &e.changes, sf.step.pacing())
	}

	if errors.Is(saveErr, driver.ErrDuplicate) {
		sf.unstorableErr = fmt.Errorf("%w: %s", driver.ErrDuplicate, index.ClaimedIndexes(e.indexKeys))
		return sf.unstorableErr
	}
	e.savedEarly = true
	e.saveErr = saveErr
	return nil
}
