package grain_test

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// A rateCache is a grain that keeps an exchange rate up to date.
type rateCache struct {
	fetchPercent func(context.Context) (int64, error)
	percent      int64
}

func (c *rateCache) OnStart(ctx grain.Context) error {
	_, err := grain.Every(ctx, time.Minute, c.refresh)
	return err
}

func (c *rateCache) refresh(ctx grain.Context) error {
	limited, cancel := context.WithTimeout(ctx, time.Second) // a tick has no deadline of its own
	defer cancel()
	percent, err := c.fetchPercent(limited)
	if err == nil {
		c.percent = percent
	}
	return err
}

// A tick that calls another system needs a timeout, or one lost reply would block the grain forever.
func ExampleEvery() {
	var _ grain.Starter = new(rateCache) // each activation starts its own timer
}
