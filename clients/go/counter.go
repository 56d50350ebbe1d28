package lockservice

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// A Counter is an atomic signed 64-bit counter.
type Counter struct{ resource }

// Counter returns a handle for the named counter.
func (c *Client) Counter(name string) *Counter {
	return &Counter{resource{c, "counters", name}}
}

// Counters lists the counters whose names start with the prefix.
func (c *Client) Counters(ctx context.Context, prefix string) ([]CounterState, error) {
	return list[CounterState](ctx, c.requester, "/v1/counters", "prefix", prefix)
}

// IncrementOptions configures [Counter.Increment].
type IncrementOptions struct {
	// Min and Max are optional inclusive bounds for the result. Min limits only decreases, and Max only increases.
	Min, Max *int64
	// Initial is the value of a counter that does not exist yet.
	Initial int64
	// TTL makes the counter expire after this time, up to 400 days. It applies only if the counter has no TTL yet.
	TTL time.Duration
}

// Increment adds by, which may be negative, and returns the new value. It creates the counter if necessary, and fails with
// [ErrCounterOutOfRange] if the result would be out of bounds.
func (c *Counter) Increment(ctx context.Context, by int64, options ...*IncrementOptions) (int64, error) {
	o, err := optionsOf(options)
	if err != nil {
		return 0, err
	}
	body := omitZero(Object{"min": o.Min, "max": o.Max, "initial": o.Initial, "ttlMs": option("TTL", o.TTL)})
	body["by"] = by
	reply, err := sendJSON[struct{ Value int64 }](ctx, c.client.requester, c.post("increment", body, 0))
	return reply.Value, err
}

// Get returns the counter's value. It fails with [ErrNotFound] if the counter does not exist.
func (c *Counter) Get(ctx context.Context) (CounterState, error) {
	return sendJSON[CounterState](ctx, c.client.requester, c.get(0))
}

// WaitForAtLeast waits until the counter is at least value. It fails with [ErrCounterOutOfRange] if the wait elapses first.
func (c *Counter) WaitForAtLeast(ctx context.Context, value int64, wait time.Duration) (CounterState, error) {
	return sendJSON[CounterState](ctx, c.client.requester, c.get(wait, "atLeast", strconv.FormatInt(value, 10)).withWaitKind(conditionWait))
}

// WaitForAtMost waits until the counter is at most value. It fails with [ErrCounterOutOfRange] if the wait elapses first.
func (c *Counter) WaitForAtMost(ctx context.Context, value int64, wait time.Duration) (CounterState, error) {
	return sendJSON[CounterState](ctx, c.client.requester, c.get(wait, "atMost", strconv.FormatInt(value, 10)).withWaitKind(conditionWait))
}

// SetCounterOptions configures [Counter.Set] and [Counter.SetIf].
type SetCounterOptions struct {
	// TTL makes the counter expire after this time, up to 400 days. By default it does not expire, even if it had a TTL before.
	TTL time.Duration
}

// Set sets the counter's value and replaces its TTL.
func (c *Counter) Set(ctx context.Context, value int64, options ...*SetCounterOptions) (CounterState, error) {
	return c.set(ctx, value, "", options)
}

// SetIf is like [Counter.Set], but fails with [ErrPreconditionFailed] unless the counter still has the given version.
func (c *Counter) SetIf(ctx context.Context, version, value int64, options ...*SetCounterOptions) (CounterState, error) {
	return c.set(ctx, value, fmt.Sprintf(`"%d"`, version), options)
}

func (c *Counter) set(ctx context.Context, value int64, etag string, options []*SetCounterOptions) (CounterState, error) {
	o, err := optionsOf(options)
	if err != nil {
		return CounterState{}, err
	}
	body := omitZero(Object{"ttlMs": option("TTL", o.TTL)})
	body["value"] = value
	return sendJSON[CounterState](ctx, c.client.requester, c.put(body).with("If-Match", etag))
}

// Remove deletes the counter.
func (c *Counter) Remove(ctx context.Context, reason string) error {
	return c.remove(ctx, "reason", reason)
}

// CounterState is the result of [Counter.Get].
type CounterState struct {
	Name  string `json:"name"`
	Value int64  `json:"value"`
	// Version increases with every change.
	Version    int64     `json:"version"`
	ModifiedAt time.Time `json:"modifiedAt"`
	// ExpiresInMs is the time until the counter expires, or nil if it has no TTL.
	ExpiresInMs *int64 `json:"expiresInMs"`
}
