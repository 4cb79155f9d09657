package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Pairings follow a synchronisation: they note each step before it is sent, because its answer may get lost, and then
// follow what the server reports.

// announceStep notes what a step is about to write.
func announceStep(tx *fsm.Tx, server string, step *fsm.Step) {
	if step.Object == "" {
		return
	}

	l := tx.PairingOn(server, step.Kind, step.Object)
	l.Groupless = l.Groupless || sesamsync.DisablesGroupless(tx.Tables, server, step)

	switch {
	case step.Kind == fsm.ServerACL:
		if l.Seen.Name == "" {
			l.Seen.Name, l.Ordered = step.Name, []string{fsm.FactRights}
		}

		added := fsm.Without(step.Facts.Rights, fsm.ValueOf(step.Was).Rights)
		l.Written = table.SortedSet(slices.Concat(l.Written, entryKeys(tx, server, added)))
		l.Made = l.Made || step.Do == fsm.CreateStep
	case step.Do == fsm.CreateStep:
		l.Awaited = fsm.Identity{Remote: step.Remote, Name: step.Name}
		if step.Kind == fsm.ServerUser {
			awaitPassword(tx, server, step.Object)
		}
	case step.NewName != "":
		l.Awaited = fsm.Identity{Remote: step.Remote, Name: step.NewName}
	}

	putPairing(tx, l)
}

func entryKeys(tx *fsm.Tx, server string, rights []string) (keys []string) {
	for _, right := range rights {
		keys = append(keys, sesamsync.EntryKey(tx.Tables, server, right))
	}
	return table.SortedSet(keys)
}

// confirmStep notes a step that was carried out.
func confirmStep(tx *fsm.Tx, s *fsm.SesamServer, step *fsm.Step) {
	m, exists := tx.RemoteObject(s.ID, step.Kind, step.Name)
	if !exists || !hasPairings(tx) || step.Kind == fsm.ServerACL {
		return
	}

	object := step.Object
	if object == "" && step.Do == fsm.CreateStep { // the order is older than the upgrade
		object = sesamsync.ObjectNamedLike(tx.Tables, step.Kind, step.Name)
	}

	switch l := tx.PairingOn(s.ID, step.Kind, object); {
	case object == "" || l.Local:
	case step.Do == fsm.CreateStep && !l.PointsTo(m) && len(m.Facts.Diff(&step.Facts)) == 0:
		pairWithMade(tx, l, m) // the server has chosen an id of its own
	case len(step.Sealed) > 0 || step.ResetPassword && !sesamsync.HasOldMonitor(tx.Tables, s):
		l.OldPassword, l.DoubtPassword = false, false
		l.OwnPassword, l.Edited = false, false
		l.BeforeEdit = nil
		putPairing(tx, l)
	}
}

func pairWithMade(tx *fsm.Tx, l fsm.Pairing, m *fsm.RemoteObject) {
	l.Made, l.Kept = true, nil
	l.OldPassword, l.DoubtPassword = false, false
	if hasIdentities(tx) {
		l.OwnPassword, l.Edited = false, false
		l.BeforeEdit = nil
	}

	pairWith(tx, l, m)
}

// keepRoles makes the cluster want the roles that a server's group has.
func keepRoles(tx *fsm.Tx, l *fsm.Pairing, m *fsm.RemoteObject) {
	g, ok := tx.Groups.Get(l.Object)
	follows := ok && g.Origin == fsm.OriginCluster && slices.Equal(m.Facts.Roles, g.RolesOn(&fsm.Pairing{}))

	l.RolesUnread = !m.Facts.HasRoles
	l.OwnRoles, l.Roles = false, nil
	if !follows && m.Facts.HasRoles {
		l.OwnRoles, l.Roles = true, m.Facts.Roles
	}
}

// markNamesakes leaves the namesakes on a managed server to it, so that they outlast the cluster's objects.
func markNamesakes(tx *fsm.Tx, s *fsm.SesamServer, kind fsm.RemoteKind) {
	for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, kind) {
		if s.Mode == fsm.Managed && sesamsync.IsUndecided(tx.Tables, s, m) {
			markOwn(tx, m)
		}
	}
}

// settlePairings ends the orders that a server has carried out. steps has its remaining differences.
func settlePairings(tx *fsm.Tx, s *fsm.SesamServer, steps []fsm.Step) {
	if !hasPairings(tx) || s.Sync.Reporting || s.Sync.TakingOver {
		return
	}

	open := make(map[string]*fsm.Step)
	for i, step := range steps {
		if step.Object == "" {
			open[fsm.RemoteObjectID(s.ID, step.Kind, step.Name)] = &steps[i]
		} else {
			open[fsm.NewPairing(s.ID, step.Kind, step.Object).ID] = &steps[i]
		}
	}

	for _, l := range slices.Collect(tx.Pairings.By("server", s.ID)) {
		step := open[l.ID]
		if !isPending(step) && s.CanSync(l.Kind) {
			settlePairing(tx, *l, step)
		}
	}

	for _, k := range fsm.SyncedKinds {
		markNamesakes(tx, s, k.Kind)
	}

	requestPasswords(tx, s.ID, steps)
}

// isPending reports whether a step, which may be nil, will be carried out without a further decision about it.
func isPending(step *fsm.Step) bool {
	switch {
	case step == nil:
		return false
	case step.Held == fsm.HeldDoubt || step.Held == fsm.HeldPassword:
		return step.Kind == fsm.ServerUser
	}

	return step.Held == "" || step.Held == fsm.HeldUpgrade
}

func settlePairing(tx *fsm.Tx, l fsm.Pairing, held *fsm.Step) {
	isOrphan := l.Object != "" &&
		(l.Kind == fsm.ServerGroup && !tx.Groups.Has(l.Object) || l.Kind == fsm.ServerUser && !tx.Users.Has(l.Object))
	awaitsPerson := l.Waiting || l.Unended
	isOpen := len(l.Ordered) > 0 || awaitsPerson || l.BeforeEdit != nil || l.Groupless
	if !isOpen && !isOrphan && l.Kind != fsm.ServerACL {
		return
	}

	m, isListed := tx.Paired(&l)
	if isOrphan && isListed && held == nil { // it is disabled, and its name must not block a new object
		fsm.Drop(tx, tx.Pairings, l.ID)
		markOwn(tx, m)
		return
	}

	if l.Kind == fsm.ServerACL && isListed {
		keys := entryKeys(tx, l.Server, m.Facts.Rights)
		l.Written = fsm.Without(l.Written, fsm.Without(l.Written, keys))
		if held != nil {
			keys = entryKeys(tx, l.Server, held.Facts.Rights)
		}
		if l.IsOrdered(fsm.FactRights) {
			l.Kept = fsm.Without(keys, l.Written)
		}
	}

	if isListed && m.Facts.Enabled {
		l.Groupless, l.DoubtDisabled = false, false
	}

	l.Ordered, l.Unended = nil, false
	if l.AwaitedRead != 0 {
		l.Ordered = []string{fsm.FactEnabled}
	}

	l.Waiting = l.Waiting && held != nil
	if held == nil {
		l.BeforeEdit = nil
	}

	putPairing(tx, l)
}

// settle records what a comparison has shown about the objects of a server.
func settle(tx *fsm.Tx, s *fsm.SesamServer) {
	if hasPairings(tx) {
		settlePairings(tx, s, sesamsync.Compare(tx.Tables, s))
	} else {
		markAllManaged(tx, s)
	}
}
