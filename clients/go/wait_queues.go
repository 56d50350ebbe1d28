package lockservice

import (
	linked "container/list"
	"sync"
)

// waitBudget limits the open waits of the client plus those of one resource. So one resource gets half of it, and the next half the rest.
const waitBudget = 256

// waitQueues counts the waits that are open at the service, and queues the others by resource. It is safe for concurrent use.
//
// A resource with queued calls always has an open wait, whose end advances its queue. So no resource depends on another.
type waitQueues struct {
	mu   sync.Mutex
	open int
	// byResource has the resources with an open wait.
	byResource map[string]*waitQueue
}

type waitQueue struct {
	resource string
	open     int
	queued   linked.List
}

// A waiter is a call from when it enters a queue until it leaves.
type waiter struct {
	queue *waitQueue
	// position is nil once the wait is open.
	position *linked.Element
	// opened is closed when the call may be sent.
	opened chan struct{}
}

func (all *waitQueues) hasOpenWait(resource string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.byResource[resource] != nil
}

// enter adds a call, or returns nil if the call must try first. With the resource "", the call has a queue to itself.
func (all *waitQueues) enter(resource string, hasTried bool) *waiter {
	all.mu.Lock()
	defer all.mu.Unlock()
	queue := all.byResource[resource]
	if queue == nil {
		if all.open >= maxConcurrentCalls && !hasTried {
			return nil
		}
		queue = &waitQueue{resource: resource}
		if resource != "" {
			all.byResource[resource] = queue
		}
	}
	w := &waiter{queue: queue, opened: make(chan struct{})}
	w.position = queue.queued.PushBack(w)
	all.advance(queue)
	return w
}

// leave removes a call, whether its wait is open or still queued.
func (all *waitQueues) leave(w *waiter) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if w.position == nil {
		w.queue.open--
		all.open--
	} else {
		w.queue.queued.Remove(w.position)
	}
	all.advance(w.queue)
	if w.queue.open == 0 {
		delete(all.byResource, w.queue.resource)
	}
}

func (all *waitQueues) advance(queue *waitQueue) {
	for queue.queued.Len() > 0 && (queue.open == 0 || queue.open+all.open < waitBudget) {
		w := queue.queued.Remove(queue.queued.Front()).(*waiter)
		w.position = nil
		queue.open++
		all.open++
		close(w.opened)
	}
}
