package fsm

import (
	"strconv"

	"bcm/fsm/table"
)

// Version is the newest format of the stored data that this program understands. The state has an active format of
// its own, see [Tables.Version]: during a rolling upgrade, managers with two programs share a log, which must not
// contain anything that the older program doesn't understand.
//
// A command, a table or a field belongs to the format that introduced it: a command by the list of commands, a table
// by its schema, a field by the tag `since:"3"`, and a value, such as a role or a kind of job, by the method Since of
// its type. None of them is written before that format is active. The meaning of an existing command changes only
// with the active format.
const Version = 17

// Previous is the format of the previous release. It is the oldest format in which a grid runs.
const Previous = 16

// FirstVersion is the format of a state that names none.
const FirstVersion = 1

// Version returns the active format of the state.
func (t *Tables) Version() int {
	if s, ok := t.Settings.Get(VersionSetting); ok {
		if n, ok := ParseNumber(s.Value); ok {
			return int(n)
		}
	}

	return FirstVersion
}

// SetVersion makes a format the active one. The caller migrates the state.
func (tx *Tx) SetVersion(format int) {
	Put(tx, tx.Settings, &Setting{table.Meta{ID: VersionSetting}, strconv.AppendInt(nil, int64(format), 10)})
}

// ReplaysBefore reports whether the entry that is being applied was written before a format was introduced. No
// running grid takes such a branch: it only reproduces what an old program did with its log. The format is a number
// up to [Previous].
func (t *Tables) ReplaysBefore(format int) bool { return t.Version() < format }

// AwaitsFormat reports whether the managers are in a rolling upgrade to a format, which is the number [Version].
// After the next release, each call becomes [Tables.ReplaysBefore] in the state machine, and is deleted elsewhere.
func (t *Tables) AwaitsFormat(format int) bool { return t.Version() < format }

// Predates reports whether a node's program is older than a format. Outside of the state machine, the format is the
// number [Version], because outdated nodes receive no orders.
func (n *Node) Predates(format int) bool { return n.Understands < format }

// IsOutdated reports whether a node's program is older than the previous release. A SEP sesam server has no
// certificate, and runs no program of bcm.
func (n *Node) IsOutdated() bool { return n.Certificate != "" && n.Predates(Previous) }

// CheckProgram returns an error that says what to do if the node is outdated.
func (n *Node) CheckProgram() error {
	if !n.IsOutdated() {
		return nil
	}

	return Errorf(Unavailable, "node %s runs bcm %s, which is too old for the managers; "+
		"it receives no work until you upgrade it", n.Ref(), n.Version)
}

// IsOutdated reports whether the state is in a format before [Previous]. Managers replay such a state, but neither
// serve nor change it until its format is raised. An empty state has no format yet.
func (t *Tables) IsOutdated() bool { return t.Settings.Len() > 0 && t.Version() < Previous }

// CheckFormat returns an error that says what the managers wait for if the state is outdated.
func (t *Tables) CheckFormat() error {
	if !t.IsOutdated() {
		return nil
	}

	return Errorf(Unavailable, "this manager waits for the upgrade of the state from format %d to %d, which begins "+
		"when a majority of the managers, including the leader, runs the new release; upgrade the other managers",
		t.Version(), Version)
}

// ManagerBefore returns a manager that doesn't understand a format, or nil if all do.
func (t *Tables) ManagerBefore(format int) *Node {
	for m := range t.Nodes.By("role", RoleManager) {
		if m.Predates(format) {
			return m
		}
	}

	return nil
}

// AbsentManager returns the name of a manager that has stopped or failed, or "". It holds a new format back.
func (t *Tables) AbsentManager() string {
	for m := range t.Nodes.By("role", RoleManager) {
		if m.Status == Offline || m.Status == Left {
			return m.Name
		}
	}

	return ""
}
