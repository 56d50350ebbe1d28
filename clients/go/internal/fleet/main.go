// Command fleet runs many clients, each of which holds a lease and has some waiting acquires. It prints "ready" when all have started.
// When it then reads a line, it waits for two TTLs, and prints how many have lost their lease. The settings come from the environment.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"time"

	lockservice "example.com/lockservice/lockservice/clients/go"
)

const busyLocks = 100

func main() {
	clients := flag.Int("clients", 200, "the number of clients")
	waits := flag.Int("waits", 20, "the waiting acquires of each client")
	ttl := flag.Duration("ttl", 10*time.Second, "the TTL of each client's lease")
	flag.Parse()

	ctx := context.Background()
	blocker := must(lockservice.New())
	for i := 0; i < busyLocks; i++ {
		must(blocker.Lock(fmt.Sprint("busy-", i)).Acquire(ctx, &lockservice.LockOptions{TTL: time.Hour}))
	}
	var leases []*lockservice.Lease
	for i := 0; i < *clients; i++ {
		client := must(lockservice.New(&lockservice.Options{Logger: log.New(io.Discard, "", 0)}))
		for j := 0; j < *waits; j++ {
			lock := client.Lock(fmt.Sprint("busy-", (*waits*i+j)%busyLocks))
			go func() { must(lock.Acquire(ctx)) }()
			// The start must not be a surge itself.
			time.Sleep(4 * time.Millisecond)
		}
		leases = append(leases, must(client.Lock(fmt.Sprint("own-", i)).Acquire(ctx, &lockservice.LockOptions{TTL: *ttl})))
	}
	fmt.Println("ready")

	must(fmt.Scanln())
	time.Sleep(2 * *ttl)
	lost := 0
	for _, lease := range leases {
		if lease.Check() != nil {
			lost++
		}
	}
	fmt.Println("lost", lost)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
