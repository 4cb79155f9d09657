package fsm

import (
	"bytes"

	"bcm/fsm/table"
)

// StoredAnswer is the answer to a request. When the request is repeated, it has no further
// effect and gets the same answer.
type StoredAnswer struct {
	table.Meta        // ID is the author, a slash and the request id
	Sum        []byte `cbor:"sum"`
	Result     Result `cbor:"result"`
	Err        *Error `cbor:"err,omitempty"`
}

// StoredAnswerSchema describes the table and its indexes.
var StoredAnswerSchema = table.Define(table.Schema[StoredAnswer]{
	Name: "requests",
	Meta: func(a *StoredAnswer) *table.Meta { return &a.Meta },
	Canonical: func(a *StoredAnswer) *StoredAnswer {
		if a.Err == nil {
			return a
		}

		bare := *a
		bare.Err = &Error{Code: a.Err.Code}
		return &bare
	},
})

// NewTable returns an empty table for these rows.
func (*StoredAnswer) NewTable() table.Any { return table.New(StoredAnswerSchema) }

// Replay returns the stored answer, or an error when the entry uses its id for another request.
func (a *StoredAnswer) Replay(e Entry) (Result, *Error) {
	if !bytes.Equal(a.Sum, e.Sum) {
		return Result{}, Errorf(Mismatch, "request id %s was used for another request; take a new one", e.ID)
	}
	return a.Result, a.Err
}
