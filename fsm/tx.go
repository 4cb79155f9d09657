package fsm

import (
	"slices"
	"strings"
	"sync/atomic"

	"bcm/fsm/table"
)

// Tx is the state while an entry is applied to it.
type Tx struct {
	*Tables
	Index uint64
	At    table.Time
	By    string // author, as in [Entry]

	Token   string // as in [Entry]
	Purpose Right  // the right by which the author acts; it decides which clients they may concern

	LeaderTime table.Time // what the leader's clock showed; earlier than At if a clock was set back

	prefetch        *atomic.Pointer[prefetch] // a snapshot that is decoded before it is needed
	EntryInRecord   int                       // position of the entry in its log record, from 0
	undo            []func()
	journal         *journal        // nil unless somebody wants to compare; see [Tx.Watch]
	Object          ObjectRef       // object of the audit row
	Detail          string          // detail of the audit row
	Mentions        []ObjectRef     // other objects that the audit row names
	Cleanup         Status          // for the audit row: the result of a task's --post command
	GrantedAuditRow *Event          // audit row of an approved change, in the name of its author
	ExtraAuditRows  []extraAuditRow // further audit rows, for other objects
	NeedsAuditRow   bool            // although the command usually has none
}

// extraAuditRow is a further audit row of an entry, for one of several objects.
type extraAuditRow struct {
	object ObjectRef
	detail string
}

// AddAuditRow adds an audit row for another object that the entry has changed.
func (tx *Tx) AddAuditRow(o ObjectRef, detail string) {
	tx.ExtraAuditRows = append(tx.ExtraAuditRows, extraAuditRow{o, detail})
}

// Put stores a row, in place of the one with its id if there is one, and sets its Meta.
func Put[T any](tx *Tx, t table.Table[T], row *T) {
	m := t.Meta(row)
	m.Index, m.UpdatedAt = tx.Index, tx.At
	old, existed := t.Get(m.ID)
	if existed {
		m.CreatedAt = t.Meta(old).CreatedAt
	} else {
		m.CreatedAt = tx.At
	}

	t.Set(row)
	tx.journal.add(t, m.ID, old, existed)
	tx.undo = append(tx.undo, func() {
		if existed {
			t.Set(old)
		} else {
			t.Delete(m.ID)
		}
	})

	tx.SetObject(t.Name(), m.ID, t.Label(row))
}

// Drop removes the row with that id, if there is one.
func Drop[T any](tx *Tx, t table.Table[T], id string) {
	old := t.Delete(id)
	if old == nil {
		return
	}

	tx.journal.add(t, id, old, true)
	tx.undo = append(tx.undo, func() { t.Set(old) })
	tx.SetObject(t.Name(), id, t.Label(old))
}

// SetObject sets the object of the audit row. The first object that a command touches counts.
func (tx *Tx) SetObject(noun, id, name string) {
	if tx.Object.ID == "" {
		tx.Object = ObjectRef{
			Noun: noun,
			ID:   id,
			Name: name,
		}
	}
}

// Rollback undoes all changes of the entry, the newest first.
func (tx *Tx) Rollback() {
	for _, undo := range slices.Backward(tx.undo) {
		undo()
	}

	if tx.journal != nil { // a command may try something, undo it, and go on
		tx.Watch()
	}

	tx.undo = nil
	tx.Object = ObjectRef{}
	tx.Detail = ""
	tx.Mentions, tx.Cleanup = nil, ""
	tx.ExtraAuditRows, tx.NeedsAuditRow = nil, false
}

// AuthorUser returns the author if it is a user, nil if it is a node, a plan or the system.
func (tx *Tx) AuthorUser() *User {
	class, name := SplitAuthor(tx.By)
	if class != "user" {
		return nil
	}

	u, ok := tx.Users.Named(name)
	if !ok {
		return nil
	}

	token, _ := tx.Tokens.Get(tx.Token)

	return u.Acting(token, tx.Purpose)
}

// AuthorNode returns the id of the author if it is a node, otherwise "".
func (tx *Tx) AuthorNode() string {
	if class, id := SplitAuthor(tx.By); class == "node" {
		return id
	}
	return ""
}

// FindEditable finds a row that the author wants to change. It returns an error when an access list
// hides the row from them, or when the row has changed since they read it; see [CheckUnchanged].
func FindEditable[T any](tx *Tx, t table.Table[T], noun, id string, ifIndex uint64) (*T, error) {
	row, ok := t.Get(id)
	if !ok {
		return nil, MissingObject(noun, id)
	}
	if err := tx.CheckAccess(tx.GuardsOf(row)...); err != nil {
		return nil, err
	}

	return row, CheckUnchanged(t.Meta(row), ifIndex)
}

// CheckUnchanged returns an error when an object has changed since the author read it at
// index want; 0 skips the check.
func CheckUnchanged(m *table.Meta, want uint64) error {
	if want != 0 && m.Index != want {
		return Errorf(Precondition, "the object has changed: it is at index %d, not %d; read it again", m.Index, want)
	}
	return nil
}

// CheckNameFree returns an error when another row of the table has the name.
func CheckNameFree[T any](t table.Table[T], noun, id, name string) error {
	for row := range t.By(table.NameIndex, name) {
		if t.Meta(row).ID != id {
			return &Error{
				Code:    Conflict,
				Message: noun + " " + name + " exists already",
				Fields:  []FieldError{{Field: "name", Message: "is taken"}},
			}
		}
	}

	return nil
}

// CheckNewID returns an error when an id is missing, in use, or cannot be part of a path.
func CheckNewID[T any](t table.Table[T], noun, id string) error {
	isForbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`/\?#%`, r) }
	if id == "" || len(id) > 128 || strings.ContainsFunc(id, isForbidden) {
		return InvalidField("id", `must have 1 to 128 printable ASCII characters other than / \ ? # %%`)
	}
	if _, ok := t.Get(id); ok {
		return Errorf(Conflict, "%s %s exists already", noun, id)
	}

	return nil
}
