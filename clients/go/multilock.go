package lockservice

import (
	"context"
	"time"
)

// A Multilock is a set of locks that are acquired all or none. Multilocks cannot deadlock with each other, whatever the order of the
// names.
type Multilock struct {
	client *Client
	names  []string
}

// Multilock returns a handle for the named locks.
func (c *Client) Multilock(names ...string) *Multilock {
	return &Multilock{c, names}
}

// MultilockOptions configures how several locks are acquired.
type MultilockOptions struct {
	// TTL is how long the lease lasts without renewal, for example if this process dies. Default: 30 s.
	TTL time.Duration
	// Wait limits the wait. By default, the call waits until its context ends.
	Wait time.Duration
	// Shared names the locks to acquire in shared mode. The others are exclusive.
	Shared []string
	// LockDelay keeps the locks unavailable for this long after their lease has expired.
	LockDelay time.Duration
	// Metadata is visible to every client that reads the holders.
	Metadata map[string]string
}

// Acquire waits until it gets all the locks or the context ends, and retries through outages. It fails with [ErrLockHeld] if the Wait
// option elapses.
func (m *Multilock) Acquire(ctx context.Context, options ...*MultilockOptions) (*Lease, error) {
	o := optionsOf(options)
	return m.acquire(ctx, o, orDefault(o.Wait, Forever))
}

// TryAcquire is like [Multilock.Acquire], but fails with [ErrLockHeld] at once if any of the locks is not free.
func (m *Multilock) TryAcquire(ctx context.Context, options ...*MultilockOptions) (*Lease, error) {
	return m.acquire(ctx, optionsOf(options), 0)
}

func (m *Multilock) acquire(ctx context.Context, o MultilockOptions, wait time.Duration) (*Lease, error) {
	modes := map[string]LockMode{}
	for _, name := range o.Shared {
		modes[name] = Shared
	}
	locks := make([]Object, len(m.names))
	for i, name := range m.names {
		locks[i] = Object{"name": name, "mode": orDefault(modes[name], Exclusive)}
	}
	body := omitZero(Object{
		"locks": locks, "owner": m.client.owner, "metadata": o.Metadata,
		"ttlMs": option("TTL", o.TTL), "lockDelayMs": option("LockDelay", o.LockDelay),
	})
	return m.client.leases.acquire(ctx, "/v1/multilocks/acquire", body, wait)
}
