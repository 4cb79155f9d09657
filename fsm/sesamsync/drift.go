package sesamsync

import "bcm/fsm"

// ClusterChanges returns the steps that apply changes made in the cluster to a server. The others
// would undo changes that were made on the server. Unless the policy is [fsm.RepairDrift], a
// person decides about those.
//
// A difference counts as made on the server in two cases: it was recorded before and the
// cluster still wants the same, or it appeared although the cluster has wanted the same
// since the server was in step.
func ClusterChanges(t *fsm.Tables, s *fsm.SesamServer, steps []fsm.Step) (changed []fsm.Step) {
	if steps = Unheld(steps); s.Policy == fsm.RepairDrift {
		return steps
	}

	noted := fsm.StepHashes(s.Sync.Drift)
	for i := range steps {
		if steps[i].Ordered || !fsm.ContainsHash(noted, steps[i].Wish) && !changedOnServer(t, s, &steps[i]) {
			changed = append(changed, onlySecret(steps[i], noted))
		}
	}

	return changed
}

// changedOnServer reports whether a difference appeared on a server that was in step.
func changedOnServer(t *fsm.Tables, s *fsm.SesamServer, step *fsm.Step) bool {
	wasInStep := s.Sync.At != 0 && !s.Sync.NeedsComparison
	fromCluster := len(step.Sealed) > 0 ||
		step.Do == fsm.RemoveStep ||
		s.IsProtected(step.Kind, step.Name) || // a built-in group has no conflicts that a person could decide
		fsm.ContainsHash(s.Sync.PendingSteps, step.Wish)
	if !wasInStep || fromCluster {
		return false
	}

	index := step.WantedSince
	if t.ReplaysBefore(15) {
		_, index, _ = WantedObject(t, step.Kind, step.Name)
	}

	return step.Do == fsm.DisableStep || index <= s.Sync.ReachedRevision || s.Sync.Compared(Revision(t))
}

// onlySecret returns the part of a step that brings a password, if the rest is recorded drift. A login sends the
// password, but decides nothing else.
func onlySecret(step fsm.Step, noted []uint64) fsm.Step {
	if len(step.Sealed) == 0 || step.Object == "" || step.Was == nil || step.Ordered {
		return step
	}

	rest := step
	rest.Sealed = nil
	if rest.Identify(); fsm.ContainsHash(noted, rest.Wish) {
		step.Facts, step.Fields = *step.Was, []string{fsm.FactPassword}
	}

	return step
}

// CanTakeOver reports whether a take-over imports an object of a server.
func CanTakeOver(t *fsm.Tables, s *fsm.SesamServer, m *fsm.RemoteObject) bool {
	if t.ReplaysBefore(15) {
		return canTakeOverByName(t, s, m)
	}

	_, isPaired := t.PairingTo(m)
	own, _ := t.OwnPairing(m)
	isFree := !isPaired && !fsm.ValueOf(own).Local && !s.IsProtected(m.Kind, m.Name) && !IsNamesake(t, m)

	return isFree && (m.Kind == fsm.ServerUser || m.Kind == fsm.ServerGroup) &&
		fsm.CheckName(m.Name) == nil && fsm.CheckUnambiguous(m.Name) == nil
}
