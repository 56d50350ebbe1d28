// The client of maintenance.sh, with the library's default settings. It is written in Go because a static executable runs in any pod.
//
//	load-client load       runs holders, waiters and a counter until its input ends, and prints the longest pauses
//	load-client counter    prints the counter's value
//	load-client jump       adds a million to the counter, and prints its value
//	load-client token      acquires and releases a lock of the holders without waiting, and prints the fencing token
//
// It exits with 1 if a call fails, a lease is or could have been lost, two waiters hold their lock together, or the counter is not exact.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

const (
	holders  = 10
	waiters  = 4
	interval = 100 * time.Millisecond

	// A holder with the default TTL renews after 10 s and gives up after 24 s. A longer pause than the difference costs the lease if it
	// begins just before a renewal, so the test fails on it even if its own holders were lucky.
	survivablePause = 14 * time.Second
)

var ctx = context.Background()

func main() {
	switch os.Args[1] {
	case "load":
		runLoad()
	case "counter":
		fmt.Println(increment(newClient(), 0))
	case "jump":
		fmt.Println(increment(newClient(), 1_000_000))
	case "token":
		lease := hold(0)
		check("release", lease.Release())
		fmt.Println(lease.FencingToken())
	default:
		log.Fatalf("Unknown command %q.", os.Args[1])
	}
}

func runLoad() {
	var leases []*lockservice.Lease
	for i := 0; i < holders; i++ {
		leases = append(leases, hold(i))
	}

	var load workers
	load.repeat(func() {
		for _, lease := range leases {
			check("hold", lease.Check())
		}
		time.Sleep(interval)
	})
	increments := startCounter(&load)
	handovers := startWaiters(&load)
	fmt.Println("started")

	_, err := io.Copy(io.Discard, os.Stdin)
	check("read the input", err)
	load.stop()
	for _, lease := range leases {
		check("renew", lease.Renew(ctx))
		check("release", lease.Release())
	}
	fmt.Printf("the longest pause was %.1f s in %d increments, and %.1f s in %d handovers\n",
		increments.longestPause.Seconds(), increments.count, handovers.longestPause.Seconds(), handovers.count)
}

func startCounter(load *workers) *progress {
	client := newClient()
	initial := increment(client, 0)
	increments := &progress{name: "increment", last: time.Now()}
	load.repeat(func() {
		value := increment(client, 1)
		increments.record()
		if value != initial+increments.count {
			log.Fatalf("The counter is %d after %d increments from %d.", value, increments.count, initial)
		}
		time.Sleep(interval)
	})
	return increments
}

func startWaiters(load *workers) *progress {
	var inside sync.Mutex
	var lastToken int64
	handovers := &progress{name: "handover", last: time.Now()}
	work := func(_ context.Context, lease *lockservice.Lease) error {
		if !inside.TryLock() {
			log.Fatal("Two waiters hold the lock.")
		}
		defer inside.Unlock()
		if lease.FencingToken() <= lastToken {
			log.Fatalf("The fencing token %d follows %d.", lease.FencingToken(), lastToken)
		}
		lastToken = lease.FencingToken()
		handovers.record()
		time.Sleep(interval)
		return nil
	}
	for i := 0; i < waiters; i++ {
		client := newClient()
		load.repeat(func() {
			check("take turns", client.WithLock(ctx, "contended", work, &lockservice.LockOptions{Wait: time.Minute}))
		})
	}
	return handovers
}

// Every worker has a client, and so connections, of its own. The Service spreads them over the instances.
func newClient() *lockservice.Client {
	client, err := lockservice.New()
	check("create a client", err)
	return client
}

func hold(number int) *lockservice.Lease {
	lease, err := newClient().Lock(fmt.Sprint("held-", number)).TryAcquire(ctx)
	check("acquire", err)
	return lease
}

func increment(client *lockservice.Client, by int64) int64 {
	value, err := client.Counter("visits").Increment(ctx, by)
	check("increment", err)
	return value
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("Failed to %s: %v", action, err)
	}
}

// workers are goroutines that each repeat a step. stop waits for the steps in flight.
type workers struct {
	stopping atomic.Bool
	running  sync.WaitGroup
}

func (w *workers) repeat(step func()) {
	w.running.Add(1)
	go func() {
		defer w.running.Done()
		for !w.stopping.Load() {
			step()
		}
	}()
}

func (w *workers) stop() {
	w.stopping.Store(true)
	w.running.Wait()
}

// progress counts the successes of an operation, and measures the time between them. It is not safe for concurrent use.
type progress struct {
	name         string
	count        int64
	last         time.Time
	longestPause time.Duration
}

func (p *progress) record() {
	pause := time.Since(p.last)
	if pause > survivablePause {
		log.Fatalf("No %s for %.1f s, which is long enough to cost a lease.", p.name, pause.Seconds())
	}
	if pause > time.Second {
		log.Printf("No %s for %.1f s.", p.name, pause.Seconds())
	}
	if pause > p.longestPause {
		p.longestPause = pause
	}
	p.count++
	p.last = time.Now()
}
