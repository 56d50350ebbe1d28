package lockservice

import (
	"encoding/json"
	"fmt"
	"time"
)

// A Message is a delivered message. It is hidden from other consumers until it is acknowledged or returned, or its lease expires.
type Message struct {
	MessageID string          `json:"messageId"`
	Body      json.RawMessage `json:"body"`
	Priority  int             `json:"priority"`
	// DeliveryCount is 1 for the first delivery. Released deliveries do not count.
	DeliveryCount int       `json:"deliveryCount"`
	EnqueuedAt    time.Time `json:"enqueuedAt"`
	// GroupID is empty if the message has no group.
	GroupID string `json:"groupId"`
	// Traceparent is the W3C trace context of the enqueue, or empty if the producer sent none.
	Traceparent string `json:"traceparent"`
	lease       *Lease
}

// Decode unmarshals the JSON body into the value that body points to. A number in an interface value becomes a [json.Number].
func (m *Message) Decode(body any) error {
	return unmarshal(m.Body, body)
}

// LeaseID returns the secret with which a transaction can acknowledge this delivery. Do not log it.
func (m *Message) LeaseID() string {
	return m.lease.ID()
}

// Check returns [ErrLeaseLost] if the message's lease is lost, after which another consumer may receive the message.
func (m *Message) Check() error {
	return m.lease.Check()
}

// RejectMessage returns an error with which a handler makes its message a dead letter at once. It wraps cause, whose text goes into the
// message's history.
func RejectMessage(cause error) error {
	return withCause(errRejected, cause)
}

// ReleaseMessage returns an error with which a handler postpones its message without counting the delivery. A negative delay counts as 0,
// and one beyond 7 days is an ordinary failure.
func ReleaseMessage(delay time.Duration) error {
	if delay > maxRetryDelay {
		return fmt.Errorf("lockservice: the delay must be at most 7 days, but is %v", delay)
	}
	return releaseError{longer(delay, 0)}
}

type releaseError struct{ delay time.Duration }

func (e releaseError) Error() string { return fmt.Sprintf("the message is postponed by %v", e.delay) }

func leasesOf(messages []*Message) []*Lease {
	leases := make([]*Lease, len(messages))
	for i, message := range messages {
		leases[i] = message.lease
	}
	return leases
}

func leaseIDs(messages []*Message) []string {
	return idsOf(leasesOf(messages))
}
