package accessapi

import (
	"slices"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Sync states that only users have.
const (
	syncWaiting  = "waiting"  // a managed server lacks the newest password
	syncReserved = "reserved" // a managed server has an account of its own under the name
)

// userSync returns the synchronisation status of a user, and the ids of the managed servers on which the
// user is not known to be as the cluster wants.
func userSync(v *fsm.View, u *fsm.User) (status string, pending []string) {
	isStandalone := func(id string) bool {
		s, ok := v.Servers.Get(id)
		return !ok || s.Mode != fsm.Managed
	}

	var having, reserving []string
	for m := range sesamsync.RemoteObjectsNamed(v.Tables, fsm.ServerUser, u.Name) {
		if model.IsListed(v, m) {
			having = append(having, m.Server)
		}
	}

	unread := sesamsync.UnreadServers(v.Tables)
	if isClusterUser(v, u.ID) {
		reserving = slices.DeleteFunc(sesamsync.ServersReserving(v.Tables, u.Name), isStandalone)
	} else {
		unread = slices.DeleteFunc(unread, func(id string) bool { return !slices.Contains(having, id) })
	}

	differing := sesamsync.ServersDiffering(v, u.Name)
	outdated, _ := sesamsync.ServersLackingPassword(v.Tables, u.ID)
	if !u.Enabled {
		outdated = nil // no password lets the user in
	}

	pending = table.SortedSet(slices.Concat(outdated, differing, unread))
	switch {
	case len(reserving) > 0:
		return syncReserved, reserving
	case len(outdated) > 0:
		return syncWaiting, pending
	case len(differing) > 0:
		return rest.SyncDrift, pending
	case len(unread) > 0:
		return rest.SyncUnreachable, pending
	case len(slices.DeleteFunc(having, isStandalone)) > 0:
		return rest.SyncInStep, nil
	}

	return rest.SyncStandalone, nil
}
