package fsm

import (
	"reflect"
	"strconv"

	"bcm/fsm/table"
)

// Version is the newest version of the stored formats that this program understands. The
// state has an active version of its own, see [View.Version]: during an upgrade, managers
// with two programs share a log, which must not contain anything that the older program
// does not understand.
//
// A command, a table or a field belongs to the version that introduced it: a command in the
// list of its noun, a table by its schema, a field by the tag `since:"3"`, and a value, such as
// a role or a kind of job, by the method Since of its type. None of them is written before that
// version is active. The meaning of an existing command changes only
// with the active version.
const Version = 7

// firstVersion is the active version of a state that was never upgraded.
const firstVersion = 1

// Version returns the active version of the state.
func (t *tables) Version() int {
	if s, ok := t.Settings.Get(VersionSetting); ok {
		if n, ok := number(s.Value); ok {
			return int(n)
		}
	}
	return firstVersion
}

// RaiseVersion activates a newer version. There is no way back, because older programs
// refuse the log from then on.
type RaiseVersion struct {
	To int `cbor:"to"`
}

func (c *RaiseVersion) apply(tx *Tx) (string, error) {
	if active := tx.Version(); c.To <= active {
		return "", Errorf(Conflict, "version %d of the stored formats is active already", active)
	}
	if m := tx.outdated(c.To); m != nil {
		return "", Errorf(Conflict, "manager %s understands version %d of the stored formats, not %d; update it first",
			m.Name, m.Understands, c.To)
	}
	put(tx, tx.Settings, &Setting{Meta{ID: VersionSetting}, strconv.AppendInt(nil, int64(c.To), 10)})
	tx.recoverNames()
	return VersionSetting, nil
}

// outdated returns a manager that does not understand a version, nil when all do.
func (t *tables) outdated(version int) *Node {
	for m := range t.Nodes.By("role", RoleManager) {
		if m.Understands < version {
			return m
		}
	}
	return nil
}

// NextVersion returns the version that can be activated now, because all managers and this
// program understand it; 0 when there is none.
func (v *View) NextVersion() int {
	next := Version
	for m := range v.Nodes.By("role", RoleManager) {
		next = min(next, m.Understands)
	}
	if next <= v.Version() {
		return 0
	}
	return next
}

// Permits returns an error when a command, one of its fields or one of its values is newer than
// the active version.
func (v *View) Permits(cmd Command) error {
	if a, ok := cmd.(*CreateApproval); ok { // what it puts on hold must be permitted as well
		held, err := Entry{Kind: a.Kind, Body: a.Body}.Command()
		if err != nil {
			return invalidField("kind", "%v", err)
		}
		return v.Permits(held)
	}
	needed := max(kindOf[reflect.TypeOf(cmd)].since, versionedFields.Newest(cmd))
	if _, raises := cmd.(*RaiseVersion); raises {
		return nil // it activates its own version
	}
	if needed <= v.Version() {
		return nil
	}
	if m := v.outdated(needed); m != nil {
		return Errorf(Unavailable, "manager %s runs version %s, which does not understand this change yet; update or remove it",
			m.Name, m.Version)
	}
	return Errorf(Unavailable, "the managers are about to activate version %d of the stored formats; try again in a moment", needed)
}

// Reduce clears the fields of a command that are newer than the active version. Nodes may
// run a newer program than the managers, and their reports are stored without the fields
// that the state does not have yet.
func (v *View) Reduce(cmd Command) { versionedFields.ClearNewer(cmd, v.Version()) }

// Reported decodes the command of an entry that a node sent. The node's program may be
// newer than this one, so unknown fields are ignored.
func (e Entry) Reported() (Command, error) {
	k, ok := kindNamed[e.Kind]
	if !ok {
		return nil, Errorf(Invalid, "this manager does not know reports of kind %q: update it", e.Kind)
	}
	cmd := k.make()
	if err := table.Decode(e.Body, cmd); err != nil {
		return nil, Errorf(Invalid, "report %s can't be read: %v", e.Kind, err)
	}
	return cmd, nil
}

// versionedFields knows the fields and values of commands that have a version.
var versionedFields = func() table.Versions {
	found := make(table.Versions)
	for _, k := range kinds {
		found.Add(reflect.TypeOf(k.make()))
	}
	return found
}()
