package lockservice

import (
	"context"
	"encoding/json"
	"net/http"
)

// A Transaction applies several operations atomically. Conditions and operations are written as in the HTTP API.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
type Transaction struct {
	// If lists the conditions. Then is applied if all of them hold, and Else otherwise.
	If, Then, Else []Object
}

// TransactionResult is the result of [Client.Transact].
type TransactionResult struct {
	// Succeeded reports whether all conditions held.
	Succeeded bool `json:"succeeded"`
	// Results has one JSON result for each applied operation.
	Results []json.RawMessage `json:"results"`
}

// Transact executes a transaction. If it releases a lease or acknowledges the message of a running handler, the context of that lease or
// handler ends with the cause [ErrReleased].
//
// Experimental: this is a preview feature, whose API may change in a minor release.
func (c *Client) Transact(ctx context.Context, transaction Transaction) (TransactionResult, error) {
	body := omitZero(Object{"if": transaction.If, "then": transaction.Then, "else": transaction.Else})
	released, releasedByElse := releasedBy(c.leases, transaction.Then), releasedBy(c.leases, transaction.Else)
	for _, lease := range append(released, releasedByElse...) {
		lease.beginPendingRelease()
		defer lease.endPendingRelease()
	}
	call := write(http.MethodPost, "/v1/transactions", body, 0)
	call.isForHolder = len(released)+len(releasedByElse) > 0
	result, err := sendJSON[TransactionResult](ctx, c.requester, call)
	if err != nil {
		releaseFailed(ctx, err, append(released, releasedByElse...)...)
		return result, err
	}
	if !result.Succeeded {
		released = releasedByElse
	}
	for _, lease := range released {
		c.leases.forget(lease)
	}
	return result, nil
}

// releasedBy returns the client's leases that these operations release or acknowledge.
func releasedBy(manager *leaseManager, operations []Object) []*Lease {
	var leases []*Lease
	for _, operation := range operations {
		var ack struct{ LeaseIDs []string }
		readOperation(operation["ack"], &ack)
		for _, id := range ack.LeaseIDs {
			if lease, ok := manager.handled.Load(id); ok {
				leases = append(leases, lease.(*Lease))
			}
		}
		var release struct{ LeaseID string }
		if readOperation(operation["release"], &release); release.LeaseID == "" {
			continue
		}
		for _, lease := range manager.renewer.leases() {
			if lease.ID() == release.LeaseID {
				leases = append(leases, lease)
			}
		}
	}
	return leases
}

// readOperation converts the caller's map or struct. It ignores errors, because an invalid operation fails the transaction anyway.
func readOperation(operation, fields any) {
	if text, err := json.Marshal(operation); err == nil {
		_ = json.Unmarshal(text, fields)
	}
}
