//go:build !go1.20

package lockservice

import (
	"context"
	"sync"
)

// Cause is context.Cause, which does not exist in Go 1.19. For the context of a lease, it returns [ErrLeaseLost] if the lease was lost,
// [ErrReleased] or [ErrClosed] if this process gave it up, and the parent's cause if the parent ended first.
func Cause(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	if holder, ok := ctx.Value(causeKey{}).(*causeHolder); ok {
		holder.mu.Lock()
		cause := holder.cause
		holder.mu.Unlock()
		if cause != nil {
			return cause
		}
		if holder.parent.Err() != nil {
			return Cause(holder.parent)
		}
	}
	return ctx.Err()
}

type causeKey struct{}

type causeHolder struct {
	parent context.Context
	mu     sync.Mutex
	cause  error
}

func withCancelCause(parent context.Context) (context.Context, func(error)) {
	holder := &causeHolder{parent: parent}
	ctx, cancel := context.WithCancel(context.WithValue(parent, causeKey{}, holder))
	return ctx, func(cause error) {
		holder.mu.Lock()
		if holder.cause == nil && ctx.Err() == nil {
			holder.cause = cause
		}
		holder.mu.Unlock()
		cancel()
	}
}
