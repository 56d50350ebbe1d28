package lockservice_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

func TestConsumeRunsHandlersConcurrentlyAndWaitsForThem(t *testing.T) {
	t.Parallel()
	queue := client.Queue("letters")
	must(queue.EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: 1}, {Body: 2}, {Body: 3}}))(t)
	consuming, stop := context.WithCancel(ctx)
	var running, done int32
	err := queue.Consume(consuming, func(ctx context.Context, message *lockservice.Message) error {
		// The third handler stops the consumer while all three are running.
		if atomic.AddInt32(&running, 1) == 3 {
			stop()
		}
		<-consuming.Done()
		if ctx.Err() == nil {
			atomic.AddInt32(&done, 1)
		}
		return ctx.Err()
	}, &lockservice.ConsumeOptions{Concurrency: 3})
	if err != nil || done != 3 {
		t.Errorf("%d are done: %v", done, err)
	}
	if state := must(queue.Get(ctx))(t); state.Ready+state.Leased+state.Delayed != 0 {
		t.Errorf("%+v", state)
	}
}

func TestMessageIsRedeliveredAfterHandlerFails(t *testing.T) {
	t.Parallel()
	queue := client.Queue("failing")
	must(queue.Enqueue(ctx, map[string]string{"to": "anna"}))(t)
	consuming, stop := context.WithCancel(ctx)
	var failures []error
	var counts []int
	err := queue.Consume(consuming, func(_ context.Context, message *lockservice.Message) error {
		var body struct{ To string }
		if err := message.Decode(&body); err != nil || body.To != "anna" {
			t.Errorf("%s: %v", message.Body, err)
		}
		counts = append(counts, message.DeliveryCount)
		if len(counts) == 1 {
			return errors.New("not yet")
		}
		stop()
		return nil
	}, &lockservice.ConsumeOptions{
		RetryDelay: time.Millisecond,
		OnError:    func(err error, _ *lockservice.Message) { failures = append(failures, err) },
	})
	if err != nil || len(failures) != 1 || len(counts) != 2 || counts[1] != 2 {
		t.Errorf("%v, %v, %v", err, failures, counts)
	}
}

func TestMessageCanBeReleasedAndRejectedWithoutAConsumer(t *testing.T) {
	t.Parallel()
	queue := client.Queue("outcomes")
	id := must(queue.Enqueue(ctx, 1))(t).MessageID
	expectError(t, queue.Release(ctx, 0, must(queue.Dequeue(ctx))(t)...), nil)
	expectError(t, queue.Reject(ctx, "no such user", must(queue.Dequeue(ctx))(t)...), nil)
	if message := must(queue.Message(ctx, id))(t); message.State != "dead" || message.DeliveryCount != 1 {
		t.Errorf("%+v", message)
	}
}

func TestMessageLeaseIsExtendedWhileHandlerRuns(t *testing.T) {
	t.Parallel()
	queue := client.Queue("long")
	must(queue.Enqueue(ctx, "long"))(t)
	consuming, stop := context.WithCancel(ctx)
	err := queue.Consume(consuming, func(ctx context.Context, message *lockservice.Message) error {
		defer stop()
		select {
		case <-ctx.Done():
			t.Error("The message is lost.")
		case <-time.After(shortTTL + time.Second):
		}
		return nil
	}, &lockservice.ConsumeOptions{Lease: shortTTL})
	if state := must(queue.Get(ctx))(t); err != nil || state.Leased+state.Ready != 0 {
		t.Errorf("%+v: %v", state, err)
	}
}

func TestConsumerStoppedDuringDequeueReturnsMessage(t *testing.T) {
	t.Parallel()
	proxy := newProxy(t)
	proxied := connect(proxy.URL)
	consuming, stop := context.WithCancel(ctx)
	proxy.set(0, time.Hour)
	must(client.Queue("stopped").Enqueue(ctx, "back"))(t)
	ended := make(chan error)
	go func() {
		handle := func(context.Context, *lockservice.Message) error { return nil }
		ended <- proxied.Queue("stopped").Consume(consuming, handle, &lockservice.ConsumeOptions{Lease: time.Hour})
	}()
	eventually(t, "the message is leased", func() bool { return must(client.Queue("stopped").Get(ctx))(t).Leased == 1 })
	stop()
	proxy.set(0, 0)
	if err := <-ended; err != nil {
		t.Error(err)
	}
	messages := must(client.Queue("stopped").Dequeue(ctx, &lockservice.DequeueOptions{Wait: timeout}))(t)
	if len(messages) != 1 {
		t.Fatal(messages)
	}
	if err := client.Queue("stopped").Ack(ctx, messages...); err != nil {
		t.Error(err)
	}
	proxied.Close()
}

func TestLateAckReturnsErrLeaseLost(t *testing.T) {
	t.Parallel()
	queue := client.Queue("late")
	must(queue.Enqueue(ctx, "late"))(t)
	messages := must(queue.Dequeue(ctx))(t)
	if err := queue.Nack(ctx, messages...); err != nil {
		t.Fatal(err)
	}
	if err := queue.Ack(ctx, messages...); !errors.Is(err, lockservice.ErrLeaseLost) {
		t.Error(err)
	}
}

func TestStoredMessagesCanBePostponedRemovedAndPurged(t *testing.T) {
	t.Parallel()
	queue := client.Queue("stored")
	sent := must(queue.EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: "a"}, {Body: "b"}, {Body: "c"}}))(t)
	if err := queue.Postpone(ctx, sent[0].MessageID, time.Hour, "a test"); err != nil {
		t.Error(err)
	}
	if message := must(queue.Message(ctx, sent[0].MessageID))(t); message.State != "delayed" || string(message.Body) != `"a"` {
		t.Errorf("%+v", message)
	}
	if err := queue.RemoveMessage(ctx, sent[1].MessageID, "a test"); err != nil {
		t.Error(err)
	}
	if _, err := queue.Message(ctx, sent[1].MessageID); !errors.Is(err, lockservice.ErrNotFound) {
		t.Error(err)
	}
	if err := queue.Pause(ctx, "a test"); err != nil {
		t.Error(err)
	}
	if messages := must(queue.Dequeue(ctx))(t); len(messages) != 0 {
		t.Errorf("The paused queue delivered %+v", messages)
	}
	if err := queue.Resume(ctx, ""); err != nil {
		t.Error(err)
	}
	if ready := must(queue.Messages(ctx, "ready"))(t); len(ready) != 1 || ready[0].MessageID != sent[2].MessageID {
		t.Errorf("%+v", ready)
	}
	if purged := must(queue.Purge(ctx, "all", "a test"))(t); purged != 2 {
		t.Error(purged)
	}
}

func TestRedriveRequeuesDeadLetters(t *testing.T) {
	t.Parallel()
	queue := client.Queue("dead")
	must(queue.Set(ctx, lockservice.QueueSettings{MaxDeliveries: 1}))(t)
	must(queue.Enqueue(ctx, "a"))(t)
	if err := queue.Nack(ctx, must(queue.Dequeue(ctx))(t)...); err != nil {
		t.Error(err)
	}
	if redriven := must(queue.Redrive(ctx))(t); redriven != 1 {
		t.Error(redriven)
	}
}

func TestQueueBackoffAppliesUnlessDelayIsGiven(t *testing.T) {
	t.Parallel()
	queue := client.Queue("backoff")
	backoff := 5 * time.Minute
	must(queue.Set(ctx, lockservice.QueueSettings{Backoff: &backoff}))(t)
	must(queue.EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: 1}, {Body: 2}, {Body: 3}}))(t)
	consuming, stop := context.WithCancel(ctx)
	defer stop()
	fail := func(context.Context, *lockservice.Message) error { return errors.New("first line\nsecond line \xff") }
	expectError(t, queue.Consume(consuming, fail, &lockservice.ConsumeOptions{OnError: func(error, *lockservice.Message) { stop() }}), nil)
	messages := must(queue.Dequeue(ctx, &lockservice.DequeueOptions{Max: 2}))(t)
	expectError(t, queue.Nack(ctx, messages[0]), nil)
	expectError(t, queue.NackAfter(ctx, 0, messages[1]), nil)
	if state := must(queue.Get(ctx))(t); state.Delayed != 2 || state.Ready != 1 {
		t.Errorf("%+v", state)
	}
}

func TestPanickingHandlerReturnsMessageAndCrashesProcess(t *testing.T) {
	t.Parallel()
	must(client.Queue("panic").Enqueue(ctx, 1))(t)
	child := exec.Command(os.Args[0])
	child.Env = append(os.Environ(), childMode+"=panic")
	if output, err := child.CombinedOutput(); err == nil || !strings.Contains(string(output), "panic: handler bug") {
		t.Errorf("%v: %s", err, output)
	}
	if state := must(client.Queue("panic").Get(ctx))(t); state.Ready+state.Delayed != 1 {
		t.Errorf("The message was not returned: %+v", state)
	}
}

func runPanicChild() error {
	handle := func(context.Context, *lockservice.Message) error { panic("handler bug") }
	return connect().Queue("panic").Consume(ctx, handle, &lockservice.ConsumeOptions{Lease: time.Hour})
}

func TestInvalidConsumeArgumentsAreRejected(t *testing.T) {
	t.Parallel()
	queue := client.Queue("invalid")
	handle := func(context.Context, *lockservice.Message) error { return nil }
	for i, err := range []error{
		queue.Consume(ctx, nil),
		queue.Consume(ctx, handle, &lockservice.ConsumeOptions{Concurrency: -1}),
		queue.Consume(ctx, handle, &lockservice.ConsumeOptions{RetryDelay: lockservice.Forever}),
	} {
		if err == nil {
			t.Errorf("Case %d was accepted.", i)
		}
	}
}

func TestHandlerThatOutlastsShutdownTimeoutKeepsItsMessageUntilItEnds(t *testing.T) {
	t.Parallel()
	queue := client.Queue("overdue")
	must(queue.Enqueue(ctx, 1))(t)
	consuming, stop := context.WithCancel(ctx)
	defer stop()
	cause, reported := make(chan error), make(chan error, 1)
	expectError(t, queue.Consume(consuming, func(ctx context.Context, _ *lockservice.Message) error {
		stop()
		<-ctx.Done()
		cause <- lockservice.Cause(ctx)
		return nil
	}, &lockservice.ConsumeOptions{
		Lease: shortTTL, ShutdownTimeout: time.Millisecond, OnError: func(err error, _ *lockservice.Message) { reported <- err },
	}), nil)

	if messages := must(queue.Dequeue(ctx, &lockservice.DequeueOptions{Wait: shortTTL}))(t); len(messages) > 0 {
		t.Error("The message was redelivered while its handler was running.")
	}
	expectError(t, <-cause, lockservice.ErrStopped)
	expectError(t, <-reported, lockservice.ErrStopped)
	if state := must(queue.Get(ctx))(t); state.Ready != 1 {
		t.Errorf("The message was not returned: %+v", state)
	}
}

func TestHandlerThatAcknowledgesItsOwnMessageCausesNoError(t *testing.T) {
	t.Parallel()
	queue := client.Queue("own-ack")
	for name, handle := range map[string]func(context.Context, *lockservice.Message) error{
		"Ack": func(ctx context.Context, message *lockservice.Message) error { return queue.Ack(ctx, message) },
		"Transact": func(ctx context.Context, message *lockservice.Message) error {
			ack := lockservice.Object{"queue": "own-ack", "leaseIds": []string{message.LeaseID()}}
			return errorOf(client.Transact(ctx, lockservice.Transaction{Then: []lockservice.Object{{"ack": ack}}}))
		},
	} {
		must(queue.Enqueue(ctx, 1))(t)
		consuming, stop := context.WithCancel(ctx)
		expectError(t, queue.Consume(consuming, func(ctx context.Context, message *lockservice.Message) error {
			defer stop()
			return handle(ctx, message)
		}, &lockservice.ConsumeOptions{OnError: func(err error, _ *lockservice.Message) { t.Errorf("%s: %v", name, err) }}), nil)
	}
}

func TestHandlerThatHangsIsCancelledAfterMaxHoldUntilItsMessageIsDead(t *testing.T) {
	t.Parallel()
	queue, maxHold, backoff := client.Queue("hung"), 4*time.Second, time.Duration(0)
	must(queue.Set(ctx, lockservice.QueueSettings{MaxHold: &maxHold, MaxDeliveries: 2, Backoff: &backoff, OnDeadLetter: "continue"}))(t)
	must(queue.EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: 1, Options: inGroup("g")}, {Body: 2, Options: inGroup("g")}}))(t)
	consuming, stop := context.WithTimeout(ctx, timeout)
	events, ended := make(chan string, 100), make(chan error)
	handle := func(ctx context.Context, message *lockservice.Message) error {
		events <- string(message.Body)
		if string(message.Body) == "2" {
			stop()
			return nil
		}
		<-ctx.Done()
		events <- "cancelled"
		return ctx.Err()
	}
	for i := 0; i < 3; i++ {
		go func() { ended <- queue.Consume(consuming, handle, &lockservice.ConsumeOptions{Lease: shortTTL}) }()
	}
	for i := 0; i < 3; i++ {
		expectError(t, <-ended, nil)
	}
	close(events)
	order := ""
	for event := range events {
		order += event + " "
	}
	if dead := must(queue.Get(ctx))(t).DeadLettered; order != "1 cancelled 1 cancelled 2 " || dead != 1 {
		t.Errorf("%d dead letters after: %s", dead, order)
	}
}

func TestOneGroupIsListedAndPurged(t *testing.T) {
	t.Parallel()
	queue := client.Queue("cancelled-group")
	must(queue.EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: 1, Options: inGroup("a&b")}, {Body: 2}, {Body: 3}}))(t)
	if _, err := queue.PurgeGroup(ctx, "", ""); err == nil {
		t.Error("An empty group id was accepted.")
	}
	listed, purged := must(queue.GroupMessages(ctx, "a&b", "ready"))(t), must(queue.PurgeGroup(ctx, "a&b", ""))(t)
	if ready := must(queue.Get(ctx))(t).Ready; len(listed) != 1 || purged != 1 || ready != 2 {
		t.Errorf("%d listed, %d purged, %d ready", len(listed), purged, ready)
	}
}

func TestPurgeOfAGroupReportsTheLeasedMessageThatRemains(t *testing.T) {
	t.Parallel()
	log := make(logLines, 10)
	c := must(lockservice.New(&lockservice.Options{Logger: log}))(t)
	defer c.Close()
	queue := c.Queue("running-group")
	must(queue.EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: 1, Options: inGroup("g")}, {Body: 2, Options: inGroup("g")}}))(t)
	must(queue.Dequeue(ctx, &lockservice.DequeueOptions{Lease: time.Hour}))(t)

	if purged := must(queue.PurgeGroup(ctx, "g", ""))(t); purged != 1 {
		t.Error(purged)
	}

	expectNext(t, log, `group "g" of queue "running-group" skipped 1 leased message(s)`)
}

func inGroup(id string) lockservice.MessageOptions {
	return lockservice.MessageOptions{GroupID: id}
}
