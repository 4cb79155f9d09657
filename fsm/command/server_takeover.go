package command

import (
	"cmp"
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// takeOver makes the cluster want what a server has, so that nobody's access changes. It runs when a person asks for
// it, and again with the next report, which has the newest changes.
func takeOver(tx *fsm.Tx, s *fsm.SesamServer) error {
	if !hasPairings(tx) {
		return takeOverByName(tx, s)
	}

	importStrangers(tx, s)
	for _, l := range slices.Collect(tx.Pairings.By("server", s.ID)) {
		m, ok := tx.Paired(l)
		if ok && l.Object == importedID(m, s.LoginIndex) && tx.Index != s.LoginIndex {
			repeatImport(tx, m, s.LoginIndex)
		}
	}

	for _, m := range strangersOf(tx, s, fsm.ServerGroup, fsm.ServerUser) { // namesakes, and unusable names
		leaveToServer(tx, m)
	}

	for _, step := range sesamsync.Compare(tx.Tables, s) {
		isNewPerson := step.Do == fsm.CreateStep && (step.Kind == fsm.ServerUser || step.Kind == fsm.ServerGroup)
		l := tx.PairingOn(s.ID, step.Kind, step.Object)
		if step.Object != "" && !isNewPerson && !isSetSince(&step, s.LoginIndex) {
			l.Waiting = true
			putPairing(tx, l)
		}
	}

	return nil
}

// isSetSince reports whether a step is about a list or a directory that a person has set after the take-over.
func isSetSince(step *fsm.Step, index uint64) bool {
	return step.Kind != fsm.ServerUser && step.Kind != fsm.ServerGroup && step.WantedSince > index
}

// importStrangers imports the users and groups that only the server has, and leaves its external groups to it.
// Only a person gets those enabled again that the cluster has disabled.
func importStrangers(tx *fsm.Tx, s *fsm.SesamServer) {
	renamed := make(map[*fsm.RemoteObject]bool)
	for l := range tx.Pairings.By("server", s.ID) {
		renamed[sesamsync.MayBeRenamed(tx.Tables, l)] = true
	}

	for _, m := range strangersOf(tx, s, fsm.ServerGroup, fsm.ServerUser, fsm.ServerExternal) {
		_, isOwn := tx.OwnPairing(m)

		switch {
		case (m.DisabledByCluster || isOwn || renamed[m]) && tx.AuthorUser() == nil:
		case m.Kind == fsm.ServerExternal:
			leaveToServer(tx, m)
		case sesamsync.CanTakeOver(tx.Tables, s, m):
			importPaired(tx, m, importedID(m, tx.Index))
		}
	}
}

// strangersOf returns a server's objects that are neither paired nor protected.
func strangersOf(tx *fsm.Tx, s *fsm.SesamServer, kinds ...fsm.RemoteKind) (all []*fsm.RemoteObject) {
	for _, kind := range kinds {
		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, kind) {
			_, isPaired := tx.PairingTo(m)
			if !isPaired && !s.IsProtected(kind, m.Name) {
				all = append(all, m)
			}
		}
	}

	return all
}

func leaveToServer(tx *fsm.Tx, m *fsm.RemoteObject) {
	_, isOwn := tx.OwnPairing(m)
	if !isOwn && mayEnableAgain(tx, m) && !sesamsync.IsNamesake(tx.Tables, m) {
		order(tx, fsm.NewOwnPairing(m), fsm.FactEnabled)
	}
	markOwn(tx, m)
}

// mayEnableAgain reports whether the cluster has disabled an object as a stranger, and the author may undo that.
func mayEnableAgain(tx *fsm.Tx, m *fsm.RemoteObject) bool {
	return m.DisabledByCluster && tx.AuthorUser() != nil && checkRank(tx, tx.AccessLike(m)) == nil
}

// importedID differs for each import, so that a later namesake inherits no pairings and no entries.
func importedID(m *fsm.RemoteObject, index uint64) string {
	return fsm.DeriveID(m.ID, strconv.FormatUint(index, 10))
}

// repeatImport brings an import up to date, unless a person has changed the object since.
func repeatImport(tx *fsm.Tx, m *fsm.RemoteObject, index uint64) {
	id := importedID(m, index)
	u, _ := tx.Users.Get(id)
	g, _ := tx.Groups.Get(id)

	if cmp.Or(fsm.ValueOf(u).Index, fsm.ValueOf(g).Index) == index && m.Index > index && !m.DisabledByCluster {
		importPaired(tx, m, id)
	}
}

// importPaired makes a user or group of a server's. It has no rights in the grid. A user belongs to that server only,
// and has no password in the cluster.
func importPaired(tx *fsm.Tx, m *fsm.RemoteObject, id string) {
	l, from := fsm.NewPairing(m.Server, m.Kind, id), tx.NodeName(m.Server)
	enabled, comment := m.Facts.Enabled || mayEnableAgain(tx, m), fsm.Truncate(m.Facts.Comment, fsm.MaxComment)
	if enabled != m.Facts.Enabled {
		l.Ordered = []string{fsm.FactEnabled}
	}

	detail := "taken over from " + from
	if m.Kind == fsm.ServerGroup {
		fsm.Put(tx, tx.Groups, &fsm.Group{
			ID:          id,
			Name:        m.Name,
			Description: comment,
			Origin:      from,
			Disabled:    !enabled,
		})
		keepRoles(tx, &l, m)
	} else {
		u := &fsm.User{
			ID:          id,
			Name:        m.Name,
			FullName:    comment,
			Enabled:     enabled,
			Origin:      from,
			Password:    fsm.NoPassword,
			SomeServers: true,
		}
		fsm.Put(tx, tx.Users, keepGroups(tx, u, &l, m))
		detail += ": " + m.Facts.Summary()
	}

	pairWith(tx, l, m)
	tx.AddAuditRow(fsm.ObjectRef{Noun: m.Kind.Noun(), ID: id, Name: m.Name}, detail)
}
