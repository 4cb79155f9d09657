package command

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
)

// The audit trail gets a row for each change of access that a server reports. A change that the policy undoes within
// seconds thus leaves two: one of the change, and one of its repair.

// isTraced is false for the first read of a server, in which everything is new.
func isTraced(tx *fsm.Tx, s *fsm.SesamServer, kind fsm.RemoteKind) bool {
	isKnown := tx.RemoteObjects.Count("place", fsm.ServerKindKey(s.ID, fsm.ServerGroup)) > 0 &&
		(s.FirstResultsAt != 0 || !s.Sync.Reporting)

	return isKnown && kind.IsSynced() && !tx.AwaitsFormat(17)
}

func traceChanges(tx *fsm.Tx, s *fsm.SesamServer, report *ObserveObjects) {
	if !isTraced(tx, s, report.Kind) {
		return
	}

	for _, o := range report.Objects {
		old, _ := tx.RemoteObject(s.ID, report.Kind, o.Name)
		now := &fsm.RemoteObject{Server: s.ID, Kind: report.Kind, Observed: o}

		switch {
		case old == nil:
			trace(tx, now, nil, &o.Facts)
		case old.Remote != o.Remote:
			trace(tx, old, &old.Facts, nil)
			trace(tx, now, nil, &o.Facts)
		case len(fsm.Without(old.Facts.Diff(&o.Facts), []string{fsm.FactComment})) > 0:
			trace(tx, now, &old.Facts, &o.Facts)
		case old.Kind == fsm.ServerUser &&
			sesamaccount.ClassifyEdit(&old.Observed, &o, isBeingChanged(tx, old)) == sesamaccount.Reset:
			addTrace(tx, now, &o.Facts, "perhaps its password")
		}
	}
}

func traceRemovals(tx *fsm.Tx, s *fsm.SesamServer, gone []*fsm.RemoteObject) {
	for _, m := range gone {
		if isTraced(tx, s, m.Kind) {
			trace(tx, m, &m.Facts, nil)
		}
	}
}

// trace adds a row. The facts are nil while the object doesn't exist.
func trace(tx *fsm.Tx, m *fsm.RemoteObject, before, after *fsm.Facts) {
	addTrace(tx, m, after, describeFacts(m.Kind, before)+" → "+describeFacts(m.Kind, after))
}

func addTrace(tx *fsm.Tx, m *fsm.RemoteObject, after *fsm.Facts, change string) {
	server := fsm.ObjectRef{Noun: fsm.NodeSchema.Name, ID: m.Server, Name: tx.NodeName(m.Server)}
	object, name := server, m.Name

	if m.Kind == fsm.ServerACL { // the row of a list is hidden with its object
		name, _, _ = strings.Cut(name, "/")
		guarded, ok := tx.ObjectOfList(m.Server, m.Name)
		if ok && guarded.Kind.TakesLists() {
			object, name = fsm.ObjectRef{Noun: guarded.Kind.Noun(), ID: guarded.ID, Name: guarded.Name}, m.Name
		} else if made := objectBeingDefined(tx, m); made != nil { // lists are reported before their objects
			id := fsm.RemoteObjectID(m.Server, made.Kind, made.Name)
			object, name = fsm.ObjectRef{Noun: made.Kind.Noun(), ID: id, Name: made.Name}, m.Name
		}
	} else if l, ok := tx.PairingTo(m); ok {
		object = pairedObject(tx, l, server)
	}

	who := "changed on " + server.Name
	if isClustersChange(tx, m, after) {
		who = "set by bcm on " + server.Name
	} else if m.ChangedBy != "" && m.ChangedBy != fsm.OriginCluster && after != nil {
		who += " by " + m.ChangedBy
	}

	detail := fmt.Sprintf("%s %s, %s: %s", m.Kind, name, who, change)
	if !tx.NeedsAuditRow {
		tx.NeedsAuditRow = true
		tx.Object, tx.Detail = object, detail
	} else {
		tx.AddAuditRow(object, detail)
	}
}

// pairedObject returns the cluster's user or group of a pairing, or else the server.
func pairedObject(tx *fsm.Tx, l *fsm.Pairing, server fsm.ObjectRef) fsm.ObjectRef {
	if u, ok := tx.Users.Get(l.Object); ok {
		return fsm.ObjectRef{Noun: fsm.UserSchema.Name, ID: u.ID, Name: u.Name}
	}
	if g, ok := tx.Groups.Get(l.Object); ok {
		return fsm.ObjectRef{Noun: fsm.GroupSchema.Name, ID: g.ID, Name: g.Name}
	}

	return server
}

// isClustersChange reports whether an unfinished order asks for exactly this state.
func isClustersChange(tx *fsm.Tx, m *fsm.RemoteObject, after *fsm.Facts) bool {
	asksForIt := func(step fsm.Step) bool {
		if step.Kind != m.Kind || step.Name != m.Name && step.NewName != m.Name {
			return false
		}
		if after == nil {
			return step.Do == fsm.RemoveStep || step.NewName != ""
		}

		return len(step.Facts.Diff(after)) == 0
	}

	for j := range tx.Jobs.By("sync", m.Server) {
		if slices.ContainsFunc(j.Steps, asksForIt) {
			return true
		}
	}

	return objectBeingDefined(tx, m) != nil
}

// objectBeingDefined returns the object that an unfinished change of a client writes with this list, or nil.
func objectBeingDefined(tx *fsm.Tx, list *fsm.RemoteObject) *fsm.DefinedObject {
	for j := range tx.Jobs.By("change", list.Server) {
		for i, o := range j.Objects {
			if list.Kind == fsm.ServerACL && o.Do != "" && fsm.ListKey(o.Kind, o.Name) == list.Name {
				return &j.Objects[i]
			}
		}
	}

	return nil
}

func describeFacts(kind fsm.RemoteKind, f *fsm.Facts) string {
	switch {
	case f == nil:
		return "absent"
	case kind == fsm.ServerACL:
		return "entries " + fsm.JoinOrNone(f.Rights)
	case kind == fsm.ServerUser, kind == fsm.ServerExternal:
		return f.Summary()
	}

	state := "disabled"
	if f.Enabled {
		state = "enabled"
	}
	if f.Directory != nil {
		return state + ", directory " + f.Directory.URL
	}

	return state + ", roles " + fsm.JoinOrNone(f.Roles)
}
