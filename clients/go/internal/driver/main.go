// Command driver is the driver for clients/conformance. It reads steps from standard input and prints one line of JSON for each.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	. "example.com/lockservice/lockservice/clients/go"
)

// A step has the fields of all kinds of steps.
type step struct {
	Do, Name, Key, KeyFile, Owner, Prefix                      string
	ETag                                                       *string
	GroupID, DeduplicationKey, Traceparent                     string
	Outcome, Reason, StopAfter, Under, ID, Mode                string
	URLs                                                       []string
	TTLMs, ValueTTLMs, RetryTimeoutMs, CancelAfterMs, WindowMs int64
	LeaseMs, BusyMs, RetryDelayMs, DelayMs, By                 int64
	Permits, Limit, Count, Fail, Concurrency                   int
	AtLeast, ShutdownTimeoutMs                                 int64
	HoldMs, WaitMs                                             *int64
	WaitForever, Hang, Block, Try                              bool
	Step                                                       *step
	Steps, Messages                                            []step
	Value, Body                                                json.RawMessage
}

// UnmarshalJSON applies the defaults, also to nested steps.
func (s *step) UnmarshalJSON(text []byte) error {
	type fields step
	*s = step{By: 1, CancelAfterMs: 1e9}
	return json.Unmarshal(text, (*fields)(s))
}

var (
	client   *Client
	isClosed atomic.Bool
	// spawned has the outcomes of each step "spawn".
	spawned = map[string]chan string{}
	// stored guards leases and work against spawned steps.
	stored sync.Mutex
	leases = map[string]*Lease{}
	// work has the context of each lease, which records the first reason for its end.
	work = map[string]context.Context{}
	// finishers has a function for each step "start", which lets the work return and waits for its wrapper.
	finishers = map[string]func(){}
	// consumers has the consumer of each step "consume".
	consumers = map[string]*consumer{}
)

type consumer struct {
	unblocked chan struct{}
	// failure is valid once ended is closed.
	ended   chan struct{}
	failure error
}

var errorNames = map[error]string{
	ErrClosed:             "Closed",
	ErrLockHeld:           "LockHeld",
	ErrNoPermits:          "NoPermits",
	ErrNotElected:         "NotElected",
	ErrRateLimited:        "RateLimited",
	ErrNotFound:           "NotFound",
	ErrPreconditionFailed: "PreconditionFailed",
	ErrUnauthorized:       "Unauthorized",
	ErrForbidden:          "Forbidden",
	ErrLeaseLost:          "LeaseLost",
	ErrOutcomeUnknown:     "OutcomeUnknown",
	ErrUnavailable:        "Unavailable",
}

func main() {
	input := json.NewDecoder(os.Stdin)
	for {
		var next step
		if input.Decode(&next) != nil {
			return
		}
		result, err := next.execute()
		var problem *Error
		if errors.As(err, &problem) {
			result = Object{
				"error": outcomeOf(err), "code": problem.Code, "message": err.Error(),
				"retryAfterMs": problem.RetryAfter.Milliseconds(),
			}
		} else if err != nil {
			result = Object{"error": outcomeOf(err), "message": err.Error()}
		}
		_ = json.NewEncoder(os.Stdout).Encode(result)
	}
}

func outcomeOf(err error) string {
	if err == nil {
		return "ok"
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return "Cancelled"
	}
	for known, name := range errorNames {
		if errors.Is(err, known) {
			return name
		}
	}
	return "ServiceError"
}

func (s step) execute() (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), ms(s.CancelAfterMs))
	defer cancel()
	return s.run(ctx)
}

func (s step) run(ctx context.Context) (result any, err error) {
	switch s.Do {
	case "open":
		isClosed.Store(false)
		client, err = New(&Options{
			URLs: s.URLs, Key: NewSecret(s.Key), KeyFile: s.KeyFile, Owner: s.Owner,
			RetryTimeout: ms(s.RetryTimeoutMs),
		})
	case "close":
		client.Close()
		isClosed.Store(true)
	case "lock":
		lock := client.Lock(s.Name)
		return acquire(ctx, s, lock.Acquire, lock.TryAcquire, &LockOptions{TTL: ms(s.TTLMs), Wait: s.wait(), Mode: LockMode(s.Mode)})
	case "semaphore":
		semaphore, options := client.Semaphore(s.Name), &SemaphoreOptions{Permits: s.Permits, TTL: ms(s.TTLMs), Wait: s.wait()}
		return acquire(ctx, s, semaphore.Acquire, semaphore.TryAcquire, options)
	case "campaign":
		election := client.Election(s.Name)
		return acquire(ctx, s, election.Campaign, election.TryCampaign, &ElectionOptions{TTL: ms(s.TTLMs), Wait: s.wait()})
	case "member":
		group := client.Group(s.Name)
		return acquire(ctx, s, group.Join, group.Join, &GroupOptions{})
	case "start":
		err = s.start()
	case "spawn":
		s.spawn()
	case "join":
		outcomes := map[string]int{}
		for i := 0; i < cap(spawned[s.ID]); i++ {
			outcomes[<-spawned[s.ID]]++
		}
		return Object{"outcomes": outcomes}, nil
	case "consume":
		err = s.startConsumer()
	case "unblock":
		close(consumers[s.Name].unblocked)
	case "consumed":
		<-consumers[s.Name].ended
		if failure := consumers[s.Name].failure; failure != nil {
			return Object{"failure": failure.Error()}, nil
		}
	case "once":
		var value int
		err := client.Once(s.Name).Get(ctx, &value, func(context.Context) (any, error) {
			time.Sleep(ms(s.BusyMs))
			return 1, nil
		}, given(&OnceOptions{TTL: ms(s.TTLMs), ValueTTL: ms(s.ValueTTLMs), Wait: s.wait()})...)
		return Object{"value": value}, err
	case "dequeue":
		messages, err := client.Queue(s.Name).Dequeue(ctx, given(&DequeueOptions{Wait: s.wait()})...)
		return Object{"count": len(messages)}, err
	case "finish":
		finishers[s.Name]()
	case "lease":
		lease, isLost := leases[s.Name], errors.Is(Cause(work[s.Name]), ErrLeaseLost)
		return Object{"held": lease.Check() == nil, "lost": isLost, "remainingMs": lease.Remaining().Milliseconds()}, nil
	case "lost":
		<-work[s.Name].Done()
		return Object{"message": Cause(work[s.Name]).Error()}, nil
	case "release":
		// The only errors say that the lease had already ended, which the step "lease" reports.
		_ = leases[s.Name].Release()
	case "transact":
		return client.Transact(ctx, Transaction{Then: []Object{{"release": Object{"leaseId": leases[s.Name].ID()}}}})
	case "increment":
		value, err := client.Counter(s.Name).Increment(ctx, s.By)
		return Object{"value": value}, err
	case "counter":
		if s.wait() > 0 {
			return client.Counter(s.Name).WaitForAtLeast(ctx, s.AtLeast, s.wait())
		}
		return client.Counter(s.Name).Get(ctx)
	case "put":
		if s.ETag != nil {
			return client.Config(s.Key).PutIf(ctx, *s.ETag, s.Value)
		}
		return client.Config(s.Key).Put(ctx, s.Value)
	case "get":
		value, err := client.Config(s.Key).Get(ctx)
		var decoded any
		if err == nil {
			err = value.Decode(&decoded)
		}
		return Object{"value": decoded, "etag": value.ETag}, err
	case "enqueue":
		options := &MessageOptions{GroupID: s.GroupID, DeduplicationKey: s.DeduplicationKey}
		return client.Queue(s.Name).WithTraceparent(s.Traceparent).Enqueue(ctx, s.Body, given(options)...)
	case "enqueueAll":
		return s.enqueueAll(ctx)
	case "ack":
		var messages []*Message
		if messages, err = client.Queue(s.Name).Dequeue(ctx); err == nil {
			err = client.Queue(s.Name).Ack(ctx, messages...)
		}
	case "work":
		return s.consume(ctx)
	case "take":
		return client.RateLimit(s.Name, Rate{Limit: s.Limit, Window: ms(s.WindowMs)}).Take(ctx, 1, s.wait())
	case "locks":
		locks, err := client.Locks(ctx, s.Prefix)
		names := make([]string, len(locks))
		for i, lock := range locks {
			names[i] = lock.Name
		}
		return Object{"names": names}, err
	default:
		err = fmt.Errorf("unknown step %q", s.Do)
	}
	return Object{}, err
}

func acquire[O any](ctx context.Context, s step, wait, try func(context.Context, ...*O) (*Lease, error), options *O) (any, error) {
	method := wait
	if s.Try {
		method = try
	}
	lease, err := method(ctx, given(options)...)
	if s.Try && (errors.Is(err, ErrLockHeld) || errors.Is(err, ErrNoPermits) || errors.Is(err, ErrNotElected)) {
		return Object{"acquired": false}, nil
	}
	if err != nil {
		return nil, err
	}
	if s.HoldMs != nil {
		time.Sleep(ms(*s.HoldMs))
		return Object{"fencingToken": lease.FencingToken()}, lease.Release()
	}
	stored.Lock()
	defer stored.Unlock()
	leases[s.Name] = lease
	work[s.Name] = lease.Context(context.Background())
	return Object{"fencingToken": lease.FencingToken()}, nil
}

// given returns no options argument if the step names no option.
func given[O any](options *O) []*O {
	if reflect.ValueOf(*options).IsZero() {
		return nil
	}
	return []*O{options}
}

// wait returns the Wait option, in which 0 selects the default and a negative value does not wait.
func (s step) wait() time.Duration {
	switch {
	case s.WaitForever:
		return Forever
	case s.WaitMs == nil:
		return 0
	case *s.WaitMs == 0:
		return -1
	default:
		return ms(*s.WaitMs)
	}
}

func (s step) enqueueAll(ctx context.Context) (any, error) {
	var messages []OutgoingMessage
	for _, one := range s.Messages {
		options := MessageOptions{GroupID: one.GroupID, DeduplicationKey: one.DeduplicationKey}
		messages = append(messages, OutgoingMessage{Body: one.Body, Options: options})
	}
	results, err := client.Queue(s.Name).EnqueueAll(ctx, messages)
	var duplicates []bool
	for _, result := range results {
		duplicates = append(duplicates, result.Duplicate)
	}
	return Object{"duplicates": duplicates}, err
}

func (s step) spawn() {
	outcomes := make(chan string, s.Count)
	spawned[s.ID] = outcomes
	for i := 0; i < s.Count; i++ {
		one := *s.Step
		one.Name = strings.ReplaceAll(one.Name, "{i}", strconv.Itoa(i))
		go func() {
			_, err := one.execute()
			outcomes <- outcomeOf(err)
		}()
	}
}

func (s step) startConsumer() error {
	c := &consumer{unblocked: make(chan struct{}), ended: make(chan struct{})}
	consumers[s.Name] = c
	started, markStarted := context.WithCancel(context.Background())
	defer markStarted()
	handle := func(ctx context.Context, _ *Message) error {
		markStarted()
		for _, one := range s.Steps {
			if _, err := one.run(ctx); err != nil {
				return err
			}
		}
		if s.Block {
			<-c.unblocked
			return nil
		}
		if s.Hang {
			<-ctx.Done()
		}
		return ctx.Err()
	}
	go func() {
		defer close(c.ended)
		options := given(&ConsumeOptions{Concurrency: s.Concurrency, Lease: ms(s.LeaseMs), ShutdownTimeout: ms(s.ShutdownTimeoutMs)})
		c.failure = client.Queue(s.Name).Consume(context.Background(), handle, options...)
	}()
	select {
	case <-started.Done():
		return nil
	case <-c.ended:
		return c.failure
	}
}

func (s step) start() error {
	started, finish, ended := make(chan struct{}), make(chan struct{}), make(chan error)
	finishers[s.Name] = func() {
		close(finish)
		<-ended
	}
	go func() {
		ended <- s.runUnderLease(context.Background(), func(ctx context.Context, _ *Lease) error {
			close(started)
			<-finish
			if isClosed.Load() {
				// Closing must have asked the work to stop.
				<-ctx.Done()
			}
			return nil
		})
	}()
	select {
	case <-started:
		return nil
	case err := <-ended:
		return err
	}
}

func (s step) runUnderLease(ctx context.Context, work func(context.Context, *Lease) error) error {
	switch s.Under {
	case "lock":
		return client.WithLock(ctx, s.Name, work, given(&LockOptions{TTL: ms(s.TTLMs), Wait: s.wait()})...)
	case "campaign":
		return client.Election(s.Name).RunWhileLeader(ctx, work, given(&ElectionOptions{TTL: ms(s.TTLMs), Wait: s.wait()})...)
	}
	permit, err := client.Semaphore(s.Name).Acquire(ctx, given(&SemaphoreOptions{TTL: ms(s.TTLMs), Wait: s.wait()})...)
	if err != nil {
		return err
	}
	return permit.Run(ctx, work)
}

func (s step) consume(ctx context.Context) (any, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var mu sync.Mutex
	bodies, last := []json.RawMessage{}, &Message{}
	if s.StopAfter != "" {
		go func() {
			_, _ = client.Counter(s.StopAfter).Increment(ctx, 1)
			stop()
		}()
	}
	err := client.Queue(s.Name).Consume(ctx, func(_ context.Context, message *Message) error {
		mu.Lock()
		bodies, last = append(bodies, message.Body), message
		calls := len(bodies)
		mu.Unlock()
		if calls == s.Count {
			stop()
		}
		time.Sleep(ms(s.BusyMs))
		if calls <= s.Fail {
			return fmt.Errorf("scripted: %w", s.failure())
		}
		return nil
	}, given(&ConsumeOptions{Concurrency: s.Concurrency, Lease: ms(s.LeaseMs), RetryDelay: ms(s.RetryDelayMs)})...)
	return Object{"bodies": bodies, "deliveryCount": last.DeliveryCount, "groupId": last.GroupID, "traceparent": last.Traceparent}, err
}

func (s step) failure() error {
	switch s.Outcome {
	case "released":
		return ReleaseMessage(ms(s.DelayMs))
	case "unprintable":
		return (*UnprintableError)(nil)
	case "rejected":
		return RejectMessage(errors.New(s.Reason))
	default:
		return errors.New(s.Reason)
	}
}

func ms(count int64) time.Duration {
	return time.Duration(count) * time.Millisecond
}

// UnprintableError panics in both methods if it is a nil pointer.
type UnprintableError struct{ cause error }

func (e *UnprintableError) Error() string { return e.cause.Error() }
func (e *UnprintableError) Unwrap() error { return e.cause }
