//go:build go1.20

package lockservice

import "context"

// Cause is [context.Cause], which does not exist in Go 1.19. For the context of a lease, it returns [ErrLeaseLost] if the lease was lost,
// [ErrReleased] or [ErrClosed] if this process gave it up, and the parent's cause if the parent ended first.
func Cause(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	return context.Cause(ctx)
}

func withCancelCause(parent context.Context) (context.Context, func(error)) {
	return context.WithCancelCause(parent)
}
