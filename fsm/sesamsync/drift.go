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
	if s.Policy == fsm.RepairDrift {
		return steps
	}

	noted := fsm.StepHashes(s.Sync.Drift)
	for i := range steps {
		if !fsm.ContainsHash(noted, steps[i].Wish) && !changedOnServer(t, s, &steps[i]) {
			changed = append(changed, steps[i])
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

	_, index, _ := WantedObject(t, step.Kind, step.Name)
	return step.Do == fsm.DisableStep || index <= s.Sync.ReachedRevision || s.Sync.Compared(Revision(t))
}

// CanTakeOver reports whether the cluster can take over an object that only a server has.
// Objects that the cluster created there itself and no longer wants are removed instead.
func CanTakeOver(t *fsm.Tables, s *fsm.SesamServer, m *fsm.RemoteObject) bool {
	if m.Managed || s.IsProtected(m.Kind, m.Name) {
		return false
	}

	switch m.Kind {
	case fsm.ServerGroup:
		_, known := t.Groups.Find(m.Name)
		return !known && fsm.CheckName(m.Name) == nil && fsm.CheckUnambiguous(m.Name) == nil
	case fsm.ServerUser:
		_, known := t.Users.Find(m.Name)
		return !known && fsm.CheckName(m.Name) == nil && fsm.CheckUnambiguous(m.Name) == nil
	case fsm.ServerExternal:
		return (m.Facts.Enabled || m.DisabledByCluster) &&
			fsm.IsExternalName(m.Name) &&
			ExternalGroups(t)[m.Name] == nil
	}

	return false
}
