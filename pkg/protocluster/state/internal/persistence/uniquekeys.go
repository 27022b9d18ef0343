package persistence

import (
	"errors"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/codec"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index"
)

// This file computes a step's index keys, and enforces unique indexes.
//
// A step claims a key if it gives its identity a new key in a unique index, such as an email address. Only the store can tell whether
// another identity has that key. An ordinary save would find out too late, when the step can no longer be undone and the activation would
// have to stop. A step with a claim is therefore treated differently while it is being finished:
//
//  1. computeIndexKeys asks the store whether the key is taken. If so, the step fails.
//  2. saveIfAddsUniqueKey saves the step at once and alone. The store's own constraint then decides between simultaneous claims, and the
//     step that loses can still be undone.

// computeIndexKeys sets sf.indexKeys for a step that has changed the state and will be saved. It sets sf.unstorableErr if the keys cannot
// be stored, or if one that the step claims is taken.
func (sf *stepFinisher) computeIndexKeys() {
	step, working := sf.step, sf.workingCopy
	if working.index == nil { // the kind has no indexes
		return
	}
	hasEncoding := sf.stateCompared && sf.unstorableErr == nil // a read may have skipped the encoding, or it may have failed
	if !hasEncoding || !step.savesOnReturn {
		return
	}

	// New keys are needed only if the state has changed, and package commit will keep that change.
	hasEvents := len(working.pending.events) > 0
	stateChanged := working.differsFromBaseline(sf.encoded) || working.pending.erase || hasEvents
	if !stateChanged || !step.wouldKeepChanges(sf.facts) {
		return
	}

	// A zero state has keys only if its identity exists. Unless the step has added events, the identity doesn't exist after an
	// erasure, or if its state stays unsaved.
	exists := hasEvents || !working.pending.erase && !working.staysUnsaved(step)
	sf.indexKeys, sf.unstorableErr = working.index.KeysWithClaims(working.value, sf.encoded.data, exists)
	if !index.HasClaims(sf.indexKeys) {
		return
	}

	sf.batch.commitWaiting()            // a step with a claim is saved alone, so the earlier steps go first
	if sf.replier.fatalError() != nil { // an earlier save has failed, so this step won't be saved
		return
	}

	// A key that is taken makes the step unstorable. A failure of the store is kept for saveIfAddsUniqueKey.
	sf.unstorableErr, sf.uniqueCheckErr = working.index.CheckClaims(step.readContext(step.ctx), &sf.client, sf.indexKeys)
}

// addIndexKeys adds the step's index keys to toSave. A state that has become zero is usually deleted, which deletes its index entries too.
// If the zero state has keys, the state is therefore stored instead of deleted.
func (sf *stepFinisher) addIndexKeys(toSave *changes) (err error) {
	toSave.indexKeys = sf.indexKeys

	deletesState := toSave.hasState && toSave.state.JSON == nil
	hasKeys := func(k driver.IndexKeys) bool { return len(k.Keys) > 0 }
	if deletesState && slices.ContainsFunc(toSave.indexKeys, hasKeys) {
		toSave.state, err = codec.AsValue(sf.workingCopy.codec.PrepareValue(sf.workingCopy.value))
	}
	return err
}

// saveIfAddsUniqueKey saves finished at once if it claims a key. It returns an error only if another identity has just taken that key. Any
// other result of the save is left in finished, for batch.commit to report in the usual way.
func (sf *stepFinisher) saveIfAddsUniqueKey(finished *finishedStep) error {
	if !index.HasClaims(finished.indexKeys) || sf.replier.fatalError() != nil {
		return nil //nolint:nilerr // the commit reports an earlier failure
	}

	saveErr := sf.uniqueCheckErr // if the store has failed during the check, the save counts as having failed in the same way
	if saveErr == nil {
		// The step's answer to another request may have to be stored in the same transaction, and is not part of finished yet. Such a step
		// is left to the ordinary commit.
		answersAnother := func(a heldAnswer) bool { return a.answerTo != nil && !sf.step.isAnswer(a) }
		if slices.ContainsFunc(sf.answers, answersAnother) {
			return nil
		}
		saveErr = sf.batch.saveAndTime(sf.step.ctx, &finished.changes, sf.step.pacing())
	}

	if errors.Is(saveErr, driver.ErrDuplicate) {
		sf.unstorableErr = fmt.Errorf("%w: %s", driver.ErrDuplicate, index.ClaimedIndexes(finished.indexKeys))
		return sf.unstorableErr
	}
	finished.savedEarly = true
	finished.saveErr = saveErr
	return nil
}
