package lockservice

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// A waitKind selects the rules of "Waits" in clients/README.md that apply to a call.
type waitKind int

const (
	// standingWait is that of a consumer, a candidate or a poll for a change. It is sent at once.
	standingWait waitKind = iota
	// conditionWait may try first, but never queues, because a later call may be satisfied sooner.
	conditionWait
	// competingWait may try first, and queues behind the other calls for its resource.
	competingWait
)

// These say how a call continues, and never reach the application.
var (
	errMustWait  = errors.New("the resource is busy")
	errWaitEnded = errors.New("the wait ended before the call was sent")
)

// sendWait sends a call that has a wait.
func (r *requester) sendWait(ctx context.Context, call call) (response, error) {
	// The cap keeps sums of durations from overflowing.
	call.wait = shorter(call.wait, Forever/4)
	call.calledAt = now()
	end := call.calledAt + call.wait
	if call.waitKind == standingWait {
		return r.waitAtService(ctx, call, end)
	}
	result, err := r.sendInTurn(ctx, call, end)
	if err == errWaitEnded {
		// The resource may be free, and only the service knows.
		return r.lastTries.run(ctx, call.withShorterWait(0), r.sendWithKey)
	}
	return result, err
}

func (r *requester) sendInTurn(ctx context.Context, call call, end time.Duration) (response, error) {
	waitEnded := time.NewTimer(call.wait)
	defer waitEnded.Stop()
	w := r.waits.enter(call.queueName(), false)
	if w == nil {
		result, err := r.tryFirst(ctx, call, end, waitEnded.C)
		if err != errMustWait {
			return result, err
		}
		w = r.waits.enter(call.queueName(), true)
	}
	defer r.waits.leave(w)
	select {
	case <-w.opened:
		return r.waitAtService(ctx, call, end)
	case <-waitEnded.C:
		return response{}, errWaitEnded
	case <-ctx.Done():
		return response{}, ctx.Err()
	}
}

// tryFirst sends a call without its wait, and returns errMustWait if the resource is busy.
func (r *requester) tryFirst(ctx context.Context, call call, end time.Duration, waitEnded <-chan time.Time) (response, error) {
	for {
		select {
		case r.firstTries <- struct{}{}:
		case <-waitEnded:
			return response{}, errWaitEnded
		case <-ctx.Done():
			return response{}, ctx.Err()
		}
		result, err := r.tryInSlot(ctx, call, end)
		var problem *Error
		if !errors.As(err, &problem) || !problem.isStoreFull() || now()+problem.RetryAfter >= end {
			return result, err
		}
		// Other calls may need no storage, so the slot is free during this pause.
		if err := r.backOff(ctx, call.path, err); err != nil {
			return response{}, err
		}
	}
}

func (r *requester) tryInSlot(ctx context.Context, call call, end time.Duration) (response, error) {
	defer func() { <-r.firstTries }()
	if r.waits.hasOpenWait(call.queueName()) {
		return response{}, errMustWait
	}
	// Omitting waitMs is not enough, because once then waits for 10 s.
	try := call.withShorterWait(0)
	try.minRetryTime = end - now()
	result, err := r.sendWithKey(ctx, try)
	if isBusy(result, err) && now() < end {
		return response{}, errMustWait
	}
	return result, err
}

// isBusy reports whether a try got a rejection or an empty result, which a wait may outlast.
func isBusy(result response, err error) bool {
	if err == nil {
		var reply struct{ Messages []struct{} }
		return result.decode(&reply) == nil && reply.Messages != nil && len(reply.Messages) == 0
	}
	var problem *Error
	if !errors.As(err, &problem) || problem.isTransient() {
		return false
	}
	return problem.Status == http.StatusNotFound || problem.Status == http.StatusConflict || errors.Is(problem, ErrRateLimited)
}

// waitAtService sends a call with the rest of its wait. A wait beyond maxWait can time out at the service if its resend is late, as after
// a suspension of the process. The call then starts again.
func (r *requester) waitAtService(ctx context.Context, call call, end time.Duration) (response, error) {
	for {
		call.wait = longer(end-now(), 1)
		result, err := r.sendWithKey(ctx, call)
		var problem *Error
		if call.wait <= maxWait || !errors.As(err, &problem) || !problem.isWaitTimeout() || now() >= end {
			return result, err
		}
		if err := sleep(ctx, shorter(maxBackoff, end-now())); err != nil {
			return response{}, err
		}
	}
}
