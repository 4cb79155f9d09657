package fsm

import (
	"time"

	"bcm/fsm/table"
)

// Approval is a destructive change that waits until a second user grants it.
type Approval struct {
	table.Meta
	By        string           `cbor:"by"`   // author of the change: "user:ada"
	Kind      string           `cbor:"kind"` // of the command
	Body      []byte           `cbor:"body"` // the encoded command, as in [Entry]
	Object    ObjectRef        `cbor:"object"`
	Reason    string           `cbor:"reason"` // describes what the change would destroy
	Status    ApprovalDecision `cbor:"status"`
	ExpiresAt table.Time       `cbor:"expires_at"`
	DecidedBy string           `cbor:"decided_by,omitempty"`
	DecidedAt table.Time       `cbor:"decided_at,omitempty"`

	Mentions []ObjectRef `cbor:"mentions,omitempty" since:"9"` // read it with [Approval.Mentioned]

	Token string `cbor:"token,omitempty" since:"11"` // as in the [Entry] of the request

	// These describe the effect of the change at the time of the request:
	Changes []FieldChange `cbor:"changes,omitempty" since:"16"`
	Detail  string        `cbor:"detail,omitempty" since:"16"`
	Tasks   []string      `cbor:"tasks,omitempty" since:"16"` // ids of those that would keep or check less
}

// FieldChange has the old and the new value of a setting, as texts for people.
type FieldChange struct {
	Field string `cbor:"field"`
	Old   string `cbor:"old,omitempty"`
	New   string `cbor:"new,omitempty"`
}

// Mentioned returns the objects that the reason names, apart from the object of the change.
func (a *Approval) Mentioned() []ObjectRef {
	if len(a.Mentions) > 0 {
		return a.Mentions
	}
	return parseMentions(a.Reason)
}

// ApprovalDecision is the state of an approval.
type ApprovalDecision string

// The decisions. Expired is never stored; [Approval.StatusAt] derives it.
const (
	ApprovalPending ApprovalDecision = "pending"
	ApprovalGranted ApprovalDecision = "granted"
	ApprovalRefused ApprovalDecision = "denied"
	ApprovalExpired ApprovalDecision = "expired"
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
func (a *Approval) StatusAt(now table.Time) ApprovalDecision {
	if a.Status == ApprovalPending && now >= a.ExpiresAt {
		return ApprovalExpired
	}
	return a.Status
}

// An approval needs two people, but the cluster only knows accounts. So it records who could use an
// account other than their own, and refuses a grant if one user could use both accounts.
//
// It records this only while approvals are required. Before that, one person could make the
// destructive change anyway.

// Control records that a user created an account, set its password, enabled it or changed its
// rights. If they did so with the account of another user, there is a record for both.
type Control struct {
	User string     `cbor:"user"` // name
	At   table.Time `cbor:"at"`
}
