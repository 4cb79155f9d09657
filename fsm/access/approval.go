package access

import (
	"time"

	"bcm/fsm/audit"
	"bcm/fsm/table"
)

// Approval is a destructive change that waits until a second user grants it.
type Approval struct {
	table.Meta
	By        string       `cbor:"by"`   // author of the change: "user:ada"
	Kind      string       `cbor:"kind"` // of the command
	Body      []byte       `cbor:"body"` // the encoded command, as in [fsm.Entry]
	Object    audit.Object `cbor:"object"`
	Reason    string       `cbor:"reason"` // describes what the change would destroy
	Status    Decision     `cbor:"status"`
	ExpiresAt table.Time   `cbor:"expires_at"`
	DecidedBy string       `cbor:"decided_by,omitempty"`
	DecidedAt table.Time   `cbor:"decided_at,omitempty"`
}

// Decision is the state of an approval.
type Decision string

// The decisions. Expired is never stored; [Approval.StatusAt] derives it.
const (
	Pending Decision = "pending"
	Granted Decision = "granted"
	Refused Decision = "denied"
	Expired Decision = "expired"
)

// ApprovalTTL is how long an approval can be granted.
const ApprovalTTL = 24 * time.Hour

// ApprovalSchema describes the table and its indexes.
var ApprovalSchema = table.Define(table.Schema[Approval]{
	Name: "approvals",
	Meta: func(a *Approval) *table.Meta { return &a.Meta },
	Indexes: []table.Index[Approval]{
		table.ByNumber(table.CreatedIndex, func(a *Approval) *table.Time { return &a.CreatedAt }, nil),
		table.ByText("status", func(a *Approval) *string { return (*string)(&a.Status) }, nil),
	},
	Texts: func(a *Approval, emit func(string)) {
		emit(a.By)
		emit(a.Kind)
		emit(a.Object.Name)
		emit(a.Reason)
	},
})

// NewTable returns an empty table for these rows.
func (*Approval) NewTable() table.Any { return table.New(ApprovalSchema) }

// StatusAt returns the state of the approval at a moment.
func (a *Approval) StatusAt(now table.Time) Decision {
	if a.Status == Pending && now >= a.ExpiresAt {
		return Expired
	}
	return a.Status
}
