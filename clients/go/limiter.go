package lockservice

import (
	"context"
	"errors"
	"sync"
	"time"
)

const maxConcurrentCalls = 64

// A limiter lets maxConcurrentCalls run at once, and queues the others in order. Each running call needs a connection, so an unlimited
// burst would use up the process's open files.
//
// A queued call needs no timer. In an outage the calls ahead of it fail after their retry timeout, which began no later than its own.
type limiter struct {
	// slots is a semaphore with one element for each running call.
	slots        chan struct{}
	retryTimeout time.Duration
	// closed ends the queued calls. It is nil if they must still be sent after the client was closed.
	closed <-chan struct{}

	mu sync.Mutex
	// respondedAt is when the last call ended with a response that was not a failure of the instance.
	respondedAt time.Duration
	// outage is the error of the last call that has failed since then, if any.
	outage *Error
}

func newLimiter(retryTimeout time.Duration, closed <-chan struct{}) *limiter {
	return &limiter{slots: make(chan struct{}, maxConcurrentCalls), retryTimeout: retryTimeout, closed: closed}
}

// run sends a call when a slot is free. During an outage, its time in the queue counts towards its retry timeout.
func (l *limiter) run(ctx context.Context, call call, send func(context.Context, call) (response, error)) (response, error) {
	queuedFor, err := l.enter(ctx)
	if err != nil {
		return response{}, err
	}
	defer func() { <-l.slots }()

	if outage, duration := l.currentOutage(); outage != nil {
		call.usedRetryTime = shorter(queuedFor, duration)
		if call.usedRetryTime > longer(l.retryTimeout, minAttemptTime) {
			return response{}, &Error{Code: codeUnreachable, Detail: "nothing was sent, because an earlier call failed: " + outage.Detail}
		}
	}
	result, err := send(ctx, call)
	l.record(err)
	return result, err
}

func (l *limiter) enter(ctx context.Context) (queuedFor time.Duration, err error) {
	select {
	case l.slots <- struct{}{}:
		return 0, nil
	default:
	}
	start := now()
	select {
	case l.slots <- struct{}{}:
		return now() - start, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-l.closed:
		return 0, ErrClosed
	}
}

func (l *limiter) currentOutage() (*Error, time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.outage, now() - l.respondedAt
}

// record takes the result of a call. A cancellation or an invalid argument says nothing about the service.
func (l *limiter) record(err error) {
	var problem *Error
	if err != nil && !errors.As(err, &problem) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if errors.Is(err, ErrUnavailable) || errors.Is(err, ErrOutcomeUnknown) {
		l.outage = problem
	} else {
		l.outage, l.respondedAt = nil, now()
	}
}
