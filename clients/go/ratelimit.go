package lockservice

import (
	"context"
	"time"
)

// A RateLimit is a rate limit that is shared by all clients.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
type RateLimit struct {
	resource
	rate Rate
}

// A Rate defines a rate limit.
type Rate struct {
	// Limit is the number of units per Window.
	Limit  int
	Window time.Duration
	// Burst makes the limit a token bucket of this size, which refills continuously.
	Burst int
}

// RateLimit returns a handle for the named rate limit.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
func (c *Client) RateLimit(name string, rate Rate) *RateLimit {
	return &RateLimit{resource{c, "rate-limits", name}, rate}
}

// RateLimits lists the recently used limits whose names start with the prefix.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
func (c *Client) RateLimits(ctx context.Context, prefix string) ([]RateLimitState, error) {
	return list[RateLimitState](ctx, c.requester, "/v1/rate-limits", "prefix", prefix)
}

// Take consumes cost units. It fails with [ErrRateLimited] if they are not available within the wait, which is at most 100 s.
func (r *RateLimit) Take(ctx context.Context, cost int, wait time.Duration) (RateLimitState, error) {
	body := omitZero(Object{
		"limit": r.rate.Limit, "windowMs": option("Window", r.rate.Window), "burst": r.rate.Burst,
	})
	body["cost"] = cost
	return sendJSON[RateLimitState](ctx, r.client.requester, r.post("take", body, wait).withWaitKind(competingWait))
}

// GiveBack refunds unused units.
func (r *RateLimit) GiveBack(ctx context.Context, cost int) error {
	return r.client.requester.do(ctx, r.post("give-back", Object{"cost": cost}, 0))
}

// Get returns the remaining capacity without consuming any.
func (r *RateLimit) Get(ctx context.Context) (RateLimitState, error) {
	return sendJSON[RateLimitState](ctx, r.client.requester, r.get(0))
}

// Reset restores the limit's full capacity.
func (r *RateLimit) Reset(ctx context.Context, reason string) error {
	return r.remove(ctx, "reason", reason)
}

// RateLimitState is the remaining capacity of a rate limit.
type RateLimitState struct {
	Name string `json:"name"`
	// Remaining is the number of units that are available now.
	Remaining int `json:"remaining"`
	// ResetMs is the time until the full capacity is available again.
	ResetMs int64 `json:"resetMs"`
}
