package lockservice

import (
	"context"
	"time"
)

// LoseLease makes the client count the lease behind a callback's context as lost, while the service still accepts it. That is the state
// during the last fifth of the TTL when renewals have failed.
func LoseLease(ctx context.Context) {
	_ = ctx.(leaseContext).lease.end(ErrLeaseLost)
}

// SetStuckTime replaces the 60 s after which a handler that ran out of time is stuck.
func SetStuckTime(client *Client, stuckTime time.Duration) {
	client.stuckTime = stuckTime
}
