package lockservice

import (
	"context"
	"reflect"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
)

// An activity counts operations in flight, so that a shutdown can wait for them. Unlike a sync.WaitGroup, it lets new operations begin
// during that wait, and the wait can time out.
type activity struct {
	mu    sync.Mutex
	count int
	// idle is closed when count returns to 0.
	idle chan struct{}
}

// begin counts an operation until the returned function is called.
func (a *activity) begin() (done func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.count++; a.count == 1 {
		a.idle = make(chan struct{})
	}
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.count--; a.count == 0 {
			close(a.idle)
		}
	}
}

// wait returns when no operation is in flight, or the context has ended.
func (a *activity) wait(ctx context.Context) {
	a.mu.Lock()
	idle := a.idle
	a.mu.Unlock()
	if idle != nil {
		select {
		case <-idle:
		case <-ctx.Done():
		}
	}
}

// callWork calls the application's work under a lease, and marks the stack for isInside.
func callWork(work func() error) error {
	return work()
}

// isInside reports whether a function is among the callers. Goroutines have no identity and Close takes no context, so only the stack
// can show that Close would wait for its own caller. A wrong result changes how long Close waits, but never releases a lease early.
func isInside(function any) bool {
	return strings.Contains(string(debug.Stack()), runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name()+"(")
}
