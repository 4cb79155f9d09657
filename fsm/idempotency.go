package fsm

import (
	"bytes"
	"errors"
	"time"

	"bcm/fsm/table"
)

// storedAnswer is the answer to a request. When the request is repeated, it has no further
// effect and gets the same answer.
type storedAnswer struct {
	Meta          // ID is the author, a slash and the request id
	Sum    []byte `cbor:"sum"`
	Result Result `cbor:"result"`
	Err    *Error `cbor:"err,omitempty"`
}

const (
	keepAnswersFor = 24 * time.Hour // by the time of the log
	maxAnswers     = 100_000        // answers; the oldest are dropped first
)

var requests = table.Define(table.Schema[storedAnswer]{
	Name: "requests",
	Meta: func(a *storedAnswer) *Meta { return &a.Meta },
	Canonical: func(a *storedAnswer) *storedAnswer {
		if a.Err == nil {
			return a
		}
		bare := *a
		bare.Err = &Error{Code: a.Err.Code}
		return &bare
	},
})

func (*storedAnswer) define() (schema table.AnySchema, commands []kind) { return requests, nil }

// run applies one entry. It returns the stored answer when the request is a repetition.
// Otherwise, it checks the author's rights, applies the command completely or not at all,
// and writes the audit row.
func (tx *Tx) run(e Entry, cmd Command) (Result, *Error) {
	key := e.By + "/" + e.ID
	if e.ID != "" {
		if a, ok := tx.Requests.Get(key); ok {
			return a.answer(e)
		}
	}
	k := kindNamed[e.Kind]
	id, refused := tx.try(k, cmd)
	if refused != nil {
		tx.rollback()
		tx.object = tx.refusedObject(k, cmd)
	}
	result := Result{Index: tx.Index, ID: id}
	if class, _ := splitBy(e.By); refused == nil && !k.unaudited || refused != nil && class == "user" {
		tx.record(e, refused)
		if refused == nil && tx.granted != nil {
			tx.recordGranted()
		}
	}
	if e.ID != "" && (refused == nil || refused.Code != Denied) {
		tx.remember(key, e.Sum, result, refused)
	}
	return result, refused
}

// try checks the author's rights and applies the command. A panic in a command counts as a
// refusal: all members have the same bug, and stopping them all would help nobody.
func (tx *Tx) try(k kind, cmd Command) (id string, refused *Error) {
	defer func() {
		if fault := recover(); fault != nil {
			id, refused = "", Errorf(Internal, "bug in %s: %v", k.name, fault)
		}
	}()
	err := tx.authorize(k)
	before := tx.syncedSums()
	if err == nil {
		id, err = tx.perform(cmd)
	}
	if err == nil {
		tx.updateRevision(before)
		return id, nil
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return "", e
	}
	return "", Errorf(Internal, "%v", err)
}

func (a *storedAnswer) answer(e Entry) (Result, *Error) {
	if !bytes.Equal(a.Sum, e.Sum) {
		return Result{}, Errorf(Mismatch, "request id %s was used for another request; take a new one", e.ID)
	}
	return a.Result, a.Err
}

func (tx *Tx) remember(key string, sum []byte, result Result, refused *Error) {
	tx.Requests.Set(&storedAnswer{
		Meta: Meta{ID: key, CreatedAt: tx.At, UpdatedAt: tx.At, Index: tx.Index},
		Sum:  sum, Result: result, Err: refused,
	})
	tx.dropOldAnswers(maxAnswers)
}

// dropOldAnswers drops the answers that are too old and, beyond the number most, the oldest
// ones.
func (tx *Tx) dropOldAnswers(most int) {
	var forget []string
	for oldest := range tx.Requests.Since(0) {
		if tx.At.Sub(oldest.CreatedAt) < keepAnswersFor && tx.Requests.Len()-len(forget) <= most || len(forget) == 16 {
			break
		}
		forget = append(forget, oldest.ID)
	}
	for _, id := range forget {
		tx.Requests.Delete(id)
	}
}
