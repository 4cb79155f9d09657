package health

import (
	"slices"

	"bcm/fsm"
)

// SleepingNodes returns the ids of the clients' agents that are away while their backups are young enough.
// These agents need no alert. The result is the same for all users.
func SleepingNodes(in ProtectionInput) map[string]bool {
	in.Sees = func(row any) bool {
		c, isClient := row.(*fsm.Client)
		if !isClient {
			return true
		}

		n, ok := in.View.Nodes.Get(c.Node)

		isAway := ok && !n.Up()
		return isAway && !n.SeemsReinstalled() && !n.IsOutdated()
	}

	asleep := make(map[string]bool)
	for _, c := range judgeOwnClients(in) {
		needsBackup := func(t JudgedTask) bool {
			return t.Stopped == "" && (t.Newest == nil || t.TooOldAt != 0 && !in.Now.Before(t.TooOldAt.Time()))
		}

		neverBackedUp := len(c.Tasks) == 0 && c.BackedUpAt == 0 && !c.Client.Retired
		if !neverBackedUp && !slices.ContainsFunc(c.Tasks, needsBackup) {
			asleep[c.Client.Node] = true
		}
	}

	return asleep
}
