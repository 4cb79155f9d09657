package fsm

import (
	"slices"
	"strings"
	"sync/atomic"

	"bcm/fsm/table"
)

// Tx is the state while an entry is applied to it.
type Tx struct {
	*tables
	Index uint64
	At    Time
	By    string // author, as in [Entry]

	ahead   *atomic.Pointer[ahead] // a snapshot that is decoded before it is needed
	seq     int                    // entries already applied at this index
	undo    []func()
	object  Object // object of the audit row
	detail  string // detail of the audit row
	granted *Event // audit row of an approved change, in the name of its author
	notes   []note // further audit rows, for other objects
}

// note is a further audit row of an entry, for one of several objects.
type note struct {
	object Object
	detail string
}

// also adds an audit row for another object that the entry has changed.
func (tx *Tx) also(o Object, detail string) { tx.notes = append(tx.notes, note{o, detail}) }

// put stores a row, in place of the one with its id if there is one, and sets its Meta.
func put[T any](tx *Tx, t Table[T], row *T) {
	m := t.Meta(row)
	m.Index, m.UpdatedAt = tx.Index, tx.At
	old, existed := t.Get(m.ID)
	if existed {
		m.CreatedAt = t.Meta(old).CreatedAt
	} else {
		m.CreatedAt = tx.At
	}
	t.Set(row)
	tx.undo = append(tx.undo, func() {
		if existed {
			t.Set(old)
		} else {
			t.Delete(m.ID)
		}
	})
	tx.about(t.Name(), m.ID, t.Label(row))
}

// drop removes the row with that id, if there is one.
func drop[T any](tx *Tx, t Table[T], id string) {
	old := t.Delete(id)
	if old == nil {
		return
	}
	tx.undo = append(tx.undo, func() { t.Set(old) })
	tx.about(t.Name(), id, t.Label(old))
}

// about sets the object of the audit row. The first object that a command touches counts.
func (tx *Tx) about(noun, id, name string) {
	if tx.object.ID == "" {
		tx.object = Object{Noun: noun, ID: id, Name: name}
	}
}

// rollback undoes all changes of the entry, the newest first.
func (tx *Tx) rollback() {
	for _, undo := range slices.Backward(tx.undo) {
		undo()
	}
	tx.undo, tx.object, tx.detail, tx.notes = nil, Object{}, "", nil
}

// user returns the author if it is a user, nil if it is a node, a plan or the system.
func (tx *Tx) user() *User {
	class, name := splitBy(tx.By)
	if class != "user" {
		return nil
	}
	u, _ := tx.Users.Named(name)
	return u
}

// node returns the id of the author if it is a node, otherwise "".
func (tx *Tx) node() string {
	if class, id := splitBy(tx.By); class == "node" {
		return id
	}
	return ""
}

// authorize returns an error when the author may not use a command now. The API has checked
// the same before, but only this answer counts, because rights may have changed since.
func (tx *Tx) authorize(k kind) error {
	class, name := splitBy(tx.By)
	if class != "user" {
		if slices.Contains(strings.Fields(k.by), class) {
			return tx.knownNode(class, name, k)
		}
		return Errorf(Denied, "%s may not use %s", tx.By, k.name)
	}
	u := tx.user()
	if u == nil || !u.Enabled {
		return Errorf(Denied, "user %q does not exist or is disabled", name)
	}
	if k.right == "" {
		return Errorf(Denied, "%s is not for users", k.name)
	}
	return tx.Access(u).Need(k.right, "")
}

func (tx *Tx) knownNode(class, id string, k kind) error {
	if class != "node" {
		return nil
	}
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return Errorf(Denied, "node %s does not belong to the grid", id)
	}
	if n.Has(RoleClient) && !slices.Contains(agentReports, k.name) {
		return Errorf(Denied, "node %s is the own agent of a client and may not use %s", n.Name, k.name)
	}
	return nil
}

// editable finds a row that the author wants to change. It returns an error when an access list
// hides the row from them, or when the row has changed since they read it; see [checkUnchanged].
func editable[T any](tx *Tx, t Table[T], noun, id string, ifIndex uint64) (*T, error) {
	row, ok := t.Get(id)
	if !ok {
		return nil, notFound(noun, id)
	}
	if err := tx.checkAccess(tx.GuardsOf(row)...); err != nil {
		return nil, err
	}
	return row, checkUnchanged(t.Meta(row), ifIndex)
}

// checkUnchanged returns an error when an object has changed since the author read it at
// index want; 0 skips the check.
func checkUnchanged(m *Meta, want uint64) error {
	if want != 0 && m.Index != want {
		return Errorf(Precondition, "the object has changed: it is at index %d, not %d; read it again", m.Index, want)
	}
	return nil
}

// checkNameFree returns an error when another row of the table has the name.
func checkNameFree[T any](t Table[T], noun, id, name string) error {
	for row := range t.By(table.NameIndex, name) {
		if t.Meta(row).ID != id {
			return &Error{Code: Conflict, Message: noun + " " + name + " exists already",
				Fields: []FieldError{{Field: "name", Message: "is taken"}}}
		}
	}
	return nil
}

// checkNewID returns an error when an id is missing, in use, or cannot be part of a path.
func checkNewID[T any](t Table[T], noun, id string) error {
	odd := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`/\?#%`, r) }
	if id == "" || len(id) > 128 || strings.ContainsFunc(id, odd) {
		return invalidField("id", `must have 1 to 128 printable ASCII characters other than / \ ? # %%`)
	}
	if _, ok := t.Get(id); ok {
		return Errorf(Conflict, "%s %s exists already", noun, id)
	}
	return nil
}
