package command

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// RecordDrift records the differences of a server that are left to a person.
type RecordDrift struct {
	ID           string     `cbor:"id"`
	Revision     uint64     `cbor:"revision"`       // the revision that the server has, apart from the drift
	Drift        []fsm.Step `cbor:"drift"`          // see [fsm.Drift]
	PendingSteps []uint64   `cbor:"owed,omitempty"` // see [fsm.SyncState]
	From         uint64     `cbor:"from,omitempty"` // index of the server's row that the plan saw
}

// Apply implements [fsm.Command].
func (c *RecordDrift) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}

	keepsDrift := old.Mode == fsm.Managed && (old.Policy != fsm.RepairDrift || hasPairings(tx))
	if !keepsDrift || c.Revision != sesamsync.Revision(tx.Tables) || len(c.Drift) > fsm.MaxDrift {
		return "", fsm.Errorf(fsm.Conflict, "server %s is %s with the policy %s, at revision %d",
			node.Ref(), old.Mode, old.Policy, sesamsync.Revision(tx.Tables))
	}

	if err := checkServerUnchanged(old, c.From); err != nil {
		return "", err
	}

	s := *old
	s.Sync.ReachedRevision, s.Sync.NeedsComparison = c.Revision, false
	recordDrift(tx, &s, c.Drift, c.PendingSteps)
	tx.Detail = "differs from what the cluster wants: " + fsm.SummariseSteps(c.Drift)
	tx.NeedsAuditRow = tx.AwaitsFormat(17) || !fsm.SameDrift(old.Sync.Drift, c.Drift)

	return s.ID, nil
}

// checkServerUnchanged returns an error when the server's row has changed since the plan decided
// about its drift, because a person may have decided otherwise. Entries of older versions have no
// such index.
func checkServerUnchanged(s *fsm.SesamServer, from uint64) error {
	if from != 0 && s.Index != from {
		return fsm.Errorf(fsm.Conflict, "server %s was changed at %d, and seen at %d", s.ID, s.Index, from)
	}
	return nil
}

// recordDrift stores the differences that are left to a person. Steps in owed are not
// drift: the server still has to get them, and they are tried again. When there are none,
// earlier failures no longer count.
func recordDrift(tx *fsm.Tx, old *fsm.SesamServer, drift []fsm.Step, owed []uint64) {
	s := *old
	if len(owed) == 0 {
		s.Sync = fsm.SyncState{ReachedRevision: old.Sync.ReachedRevision, NeedsComparison: old.Sync.NeedsComparison}
	}

	s.Sync.At = tx.At
	s.Sync.Drift = fsm.Drift(drift)
	s.Sync.PendingSteps = owed
	fsm.Put(tx, tx.Servers, &s)
	settle(tx, old)
}

// AdoptDrift takes over what was changed on a server: new users, groups and external
// groups, and changes to existing ones. The rest is left to a person. No user is removed
// because one server lacks them, and no server can give anyone rights in the grid.
type AdoptDrift struct {
	ID       string `cbor:"id"`
	Revision uint64 `cbor:"revision"`       // that the plan saw
	From     uint64 `cbor:"from,omitempty"` // index of the server's row that the plan saw
}

// Apply implements [fsm.Command].
func (c *AdoptDrift) Apply(tx *fsm.Tx) (string, error) {
	node, s, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if s.Mode != fsm.Managed || s.Policy != fsm.AdoptDrift || c.Revision != sesamsync.Revision(tx.Tables) {
		return "", fsm.Errorf(fsm.Conflict, "server %s is %s with the policy %s, at revision %d",
			node.Ref(), s.Mode, s.Policy, sesamsync.Revision(tx.Tables))
	}
	if err := checkServerUnchanged(s, c.From); err != nil {
		return "", err
	}

	steps := sesamsync.Compare(tx.Tables, s)
	owed := sesamsync.ClusterChanges(tx.Tables, s, steps)
	adopt := adoptPaired
	if hasPairings(tx) { // first, because users may be in new groups
		importStrangers(tx, s)
	} else if adopt, err = adoptByName, takeOverByName(tx, s, owed...); err != nil {
		return "", err
	}

	for _, step := range fsm.WithoutSteps(steps, owed) {
		if step.Adoptable() {
			adopt(tx, s, &step)
		}
	}

	left := fsm.WithoutSteps(sesamsync.Compare(tx.Tables, s), owed)
	recordDrift(tx, s, left, fsm.StepHashes(owed))
	tx.Detail = fmt.Sprintf("%d users and groups are as on the server now", len(tx.ExtraAuditRows))
	if len(left) > 0 {
		tx.Detail += "; to be decided: " + fsm.SummariseSteps(left)
	}

	return s.ID, nil
}

// putCopiedUser stores a user with data from a server.
func putCopiedUser(tx *fsm.Tx, old, u *fsm.User) error {
	if old.Provider != "" {
		return fsm.Errorf(fsm.Conflict, "user %s comes from a provider, and can't follow a server", old.Name)
	}
	if err := checkUserRank(tx, u); err != nil {
		return err
	}

	if old.IsLocalSuperuser() && !u.IsLocalSuperuser() {
		if err := checkOtherSuperuserExists(tx, old.ID); err != nil {
			return err
		}
	}

	recordAccountChange(tx, old, u)
	fsm.Put(tx, tx.Users, u)
	if !u.Enabled || !slices.Equal(old.Groups, u.Groups) {
		endSessions(tx, u.ID, "")
	}
	if old.Enabled && !u.Enabled {
		revokeAllTokens(tx, u.ID)
		noteUnended(tx, u, true)
	}

	return nil
}
