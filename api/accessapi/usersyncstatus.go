package accessapi

import (
	"slices"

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
func userSync(v *fsm.View, u *fsm.User, accounts []Account) (status string, pending []string) {
	if u.Provider != "" {
		return rest.SyncStandalone, nil // servers get no copy
	}

	isOurs, found := v.Users.Has(u.ID), map[string]bool{}
	if isOurs {
		reserving := slices.DeleteFunc(sesamsync.ServersReserving(v.Tables, u.Name), func(id string) bool {
			s, _ := v.Servers.Get(id)
			return s.Mode != fsm.Managed
		})
		if len(reserving) > 0 {
			return syncReserved, reserving
		}
	}

	if u.Enabled { // otherwise no password lets the user in
		pending, _ = sesamsync.ServersLackingPassword(v.Tables, u.ID)
		found[syncWaiting] = len(pending) > 0
	}

	isUndecided := false
	for i := range accounts {
		a := &accounts[i]
		status := accountSync(v, a, isOurs)
		found[status], isUndecided = true, isUndecided || isOurs && a.State == unpaired && a.isListed
		if status != rest.SyncInStep && status != rest.SyncStandalone {
			pending = append(pending, a.server.ID)
		}
	}

	if isUndecided && found[rest.SyncInStep] {
		found[rest.SyncDrift] = true
	}

	for _, status := range worstFirst {
		if found[status] {
			return status, table.SortedSet(pending)
		}
	}

	return rest.SyncStandalone, nil
}

var worstFirst = []string{syncWaiting, rest.SyncDrift, rest.SyncUnreachable, rest.SyncPartial, rest.SyncInStep}

// accountSync returns the status of one account. For a user of the cluster, a namesake is no evidence.
func accountSync(v *fsm.View, a *Account, isOurs bool) string {
	switch s := a.server; {
	case a.isPending && a.State != unknown, a.awaitsRead && whyUnread(s) == "":
		return rest.SyncDrift
	case !a.Managed || s.Disabled || isOurs && (a.State == local || a.State == unpaired):
		return rest.SyncStandalone
	case !s.Reachable() || sesamsync.HasLostUsers(v.Tables, s):
		return rest.SyncUnreachable
	case a.State == unknown:
		return rest.SyncPartial
	}

	return rest.SyncInStep
}
