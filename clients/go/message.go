package lockservice

import (
	"encoding/json"
	"time"
)

// A Message is a delivered message. It is hidden from other consumers until it is acknowledged or returned, or its lease expires.
type Message struct {
	MessageID string          `json:"messageId"`
	Body      json.RawMessage `json:"body"`
	Priority  int             `json:"priority"`
	// DeliveryCount is 1 for the first delivery.
	DeliveryCount int       `json:"deliveryCount"`
	EnqueuedAt    time.Time `json:"enqueuedAt"`
	lease         *Lease
}

// Decode unmarshals the JSON body into the value that body points to.
func (m *Message) Decode(body any) error {
	return json.Unmarshal(m.Body, body)
}

// LeaseID returns the secret with which a transaction can acknowledge this delivery. Do not log it.
func (m *Message) LeaseID() string {
	return m.lease.ID()
}

// Check returns [ErrLeaseLost] if the message's lease is lost, after which another consumer may receive the message.
func (m *Message) Check() error {
	return m.lease.Check()
}

func leaseIDs(messages []*Message) []string {
	ids := make([]string, len(messages))
	for i, message := range messages {
		ids[i] = message.LeaseID()
	}
	return ids
}
