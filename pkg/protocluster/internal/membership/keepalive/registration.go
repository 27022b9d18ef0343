package keepalive

import "context"

// An Entry is an item in a store that expires unless it is renewed. A [Registration] never calls
// two of its methods concurrently.
type Entry interface {
	Create(ctx context.Context) error
	// Renew extends the entry's lifetime, and recreates the entry if it has expired.
	Renew(ctx context.Context) error
	// Delete removes whatever Create stored, even if Create failed.
	Delete(ctx context.Context) error
}

// A Registration holds at most one [Entry] and renews it. It is safe for concurrent use.
type Registration struct {
	outage *Outage
	wrap   func(operation string, err error) error

	mu      Mutex
	entry   Entry    // guarded by mu; nil if the slot is empty
	renewer *Renewer // guarded by mu
}

// NewRegistration returns an empty Registration that reports renewals to outage. It calls wrap to add the
// store's address to its own errors.
func NewRegistration(outage *Outage, wrap func(operation string, err error) error) *Registration {
	return &Registration{outage: outage, wrap: wrap, mu: NewMutex()}
}

// Set deletes the current entry, if any, and creates e. If Set succeeds, a goroutine renews
// e until the next call to Set or Clear.
func (s *Registration) Set(ctx context.Context, e Entry) error { return s.replace(ctx, e) }

// Clear deletes the current entry, if any. If that fails, the entry is no longer renewed,
// and the next call to Set or Clear retries the deletion.
func (s *Registration) Clear(ctx context.Context) error { return s.replace(ctx, nil) }

func (s *Registration) replace(ctx context.Context, e Entry) error {
	if err := s.mu.Lock(ctx); err != nil {
		return s.wrap("wait for another call", err)
	}
	defer s.mu.Unlock()
	if s.entry != nil {
		s.renewer.Stop()
		if err := s.entry.Delete(ctx); err != nil {
			return err
		}
		s.outage.Over()
	}
	s.entry, s.renewer = e, nil
	if e == nil {
		return nil
	}
	if err := e.Create(ctx); err != nil {
		return err
	}
	s.outage.Works()
	s.renewer = Start(ctx, s.outage, e.Renew)
	return nil
}
