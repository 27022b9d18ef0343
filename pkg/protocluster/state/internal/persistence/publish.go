package persistence

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file holds back what a handler publishes to topics, so that no subscriber learns of a change that is not saved. Publish adds each
// publication to the running step, and publish sends them once the step is saved.

const (
	// A step may publish maxPublishedBytes bytes. Each publication counts as at least minPublicationBytes, which also limits their number.
	maxPublishedBytes, minPublicationBytes = 64 << 20, 1 << 10

	// maxPublishWait is how long a commit's replies wait for its publications to reach their topics. The wait keeps the publications ahead
	// of whatever the callers do next, and of the publications of the grain's next activation.
	maxPublishWait = time.Second
)

var errPublishedTooMuch = fmt.Errorf("%w: the handler's publications exceed 65,536 messages or 64 MiB; call state.Save between them",
	actor.ErrOverloaded)

// Publish sends publication once the running step is saved, or now if ctx belongs to no running step. It implements grains.Persistence.
func (*Kind) Publish(ctx context.Context, publication grains.Publication) error {
	if a := activationOfHandler(ctx); a != nil {
		held, err := a.replier.holdPublication(publication)
		if held || err != nil {
			return err
		}
	}
	publication.Send()
	return nil
}

// holdPublication adds publication to the running step, if there is one.
func (rp *replier) holdPublication(publication grains.Publication) (held bool, _ error) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	step := rp.currentStep
	if step == nil {
		return false, nil
	}
	if step.publishedBytes >= maxPublishedBytes {
		return false, errPublishedTooMuch
	}

	step.published = append(step.published, publication)
	step.publishedBytes += max(publication.Size(), minPublicationBytes)
	return true, nil
}

// takePublished removes and returns the publications of step, except for the first keep of them. When a step ends, keep is zero. When a
// run of the handler by an incoming filter is undone, keep is the number of publications before that run.
func (rp *replier) takePublished(step *step, keep int) []grains.Publication {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	taken := step.published[keep:]
	step.published = step.published[:keep:keep] // a later append must not overwrite taken
	for _, publication := range taken {
		step.publishedBytes -= max(publication.Size(), minPublicationBytes)
	}
	return taken
}

// publish sends the publications of steps, which have been saved, and waits for up to maxPublishWait until their topics have them.
func publish(steps []*finishedStep) {
	var all []grains.Publication
	for _, finished := range steps {
		all = append(all, finished.published...)
	}
	if len(all) == 0 {
		return
	}

	for _, publication := range all {
		publication.Send()
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(steps[0].ctx), maxPublishWait)
	defer cancel()
	for _, publication := range all {
		publication.Await(ctx)
	}
}
