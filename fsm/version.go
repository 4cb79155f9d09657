package fsm

import (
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
const Version = 17

// Previous is the format of the previous release. It is the oldest format in which a grid runs.
const Previous = 16

// FirstVersion is the active version of a state that was never upgraded.
const FirstVersion = 1

// Version returns the active version of the state.
func (t *Tables) Version() int {
	if s, ok := t.Settings.Get(VersionSetting); ok {
		if n, ok := ParseNumber(s.Value); ok {
			return int(n)
		}
	}

	return FirstVersion
}

// ReplaysBefore reports whether the entry that is being applied was written before a format was introduced. No
// running grid takes such a branch: it only reproduces what an old program did with its log. The format is a number
// up to [Previous].
func (t *Tables) ReplaysBefore(format int) bool { return t.Version() < format }

// AwaitsFormat reports whether the managers are in a rolling upgrade to a format, which is the number [Version].
// After the next release, each call becomes [Tables.ReplaysBefore] in the state machine, and is deleted elsewhere.
func (t *Tables) AwaitsFormat(format int) bool { return t.Version() < format }

// Predates reports whether a node's program is older than a format. Like [Tables.ReplaysBefore], it is for
// the state machine, because nodes that predate [Previous] receive no orders.
func (n *Node) Predates(format int) bool { return n.Understands < format }

// IsOutdated reports whether a node's program is older than the previous release. It receives no orders.
func (n *Node) IsOutdated() bool { return n.Understands < Previous }

// RaiseVersion activates a newer version. There is no way back, because older programs
// refuse the log from then on.
type RaiseVersion struct {
	To int `cbor:"to"`
}

// Apply refuses a version that is active already, or that a manager does not understand.
func (c *RaiseVersion) Apply(tx *Tx) (string, error) {
	active := tx.Version()
	if c.To <= active {
		return "", Errorf(Conflict, "version %d of the stored formats is active already", active)
	}
	if m := tx.OutdatedManager(c.To); m != nil {
		return "", Errorf(Conflict, "manager %s understands version %d of the stored formats, not %d; update it first",
			m.Ref(), m.Understands, c.To)
	}

	tx.setVersion(c.To)
	tx.backfillTombstones()
	if active < 10 && c.To >= 10 {
		tx.backfillHistory()
	}
	if active < 14 && c.To >= 14 {
		tx.backfillOmissions()
	}
	if active < 14 && c.To >= 14 {
		tx.leaveFactorsToProviders()
		for t := range tx.Tasks.All() {
			tx.RecordStop(t, NotStopped)
		}
	}
	if active < 15 && c.To >= 15 {
		tx.UndeleteProtected()
	}
	if active == FirstVersion && c.To >= 14 && tx.Backups.Len() == 0 { // a new grid
		tx.PutBalanceRule(BalanceRule{Automatic: true, Decided: true})
	}

	return VersionSetting, nil
}

// BeginInFormat sets the format of a new cluster.
func (tx *Tx) BeginInFormat(format int) {
	tx.setVersion(format)
	if !tx.ReplaysBefore(14) {
		tx.PutBalanceRule(BalanceRule{Automatic: true, Decided: true})
	}
}

func (tx *Tx) setVersion(format int) {
	Put(tx, tx.Settings, &Setting{table.Meta{ID: VersionSetting}, strconv.AppendInt(nil, int64(format), 10)})
}

// OutdatedManager returns a manager that does not understand a version, nil when all do.
func (t *Tables) OutdatedManager(version int) *Node {
	for m := range t.Nodes.By("role", RoleManager) {
		if m.Understands < version {
			return m
		}
	}

	return nil
}

// AbsentManager returns the name of a manager that has stopped or failed, or "". It holds a new version back.
func (t *Tables) AbsentManager() string {
	for m := range t.Nodes.By("role", RoleManager) {
		if m.Status == Offline || m.Status == Left {
			return m.Name
		}
	}

	return ""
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
