package jobcmd

import (
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/remote"
	"bcm/fsm/sesamstate"
	"bcm/fsm/sesamsync"
)

// syncHandler creates and ends jobs of the kind [catalog.SyncJob].
type syncHandler struct{ baseHandler }

func (syncHandler) whyUncancellable(*catalog.Job) string {
	return "an order to a server cannot be cancelled; make the server standalone"
}

// record records in a server how an order to it has ended. Steps that were carried out
// are not repeated, even if others failed.
func (syncHandler) record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome) {
	old, ok := tx.Servers.Get(j.Server)
	if !ok {
		return
	}

	s, carried := *old, completedSteps(o, j.Steps)
	for i := range carried {
		step := &carried[i]
		m, ok := tx.RemoteObject(s.ID, step.Kind, step.Name)
		if ok && len(m.Facts.Diff(&step.Facts)) == 0 {
			recordCompletedStep(tx, m, step.Do, j)
		}

		switch {
		case len(step.Sealed) == 0 && step.Kind == fsm.ServerUser && step.Do == fsm.CreateStep:
			sesamcmd.MarkPasswordMissing(tx, &s, step.Name)
		case len(step.Sealed) == 0:
		case step.Kind == fsm.ServerCredential:
			s.SecretVersions = maps.Clone(s.SecretVersions)
			if s.SecretVersions == nil {
				s.SecretVersions = make(map[string]uint64)
			}
			s.SecretVersions[step.User] = step.Version
		default:
			recordPasswordDelivery(tx, step.User, s.ID, step.Sealed)
		}
	}

	if !j.Cancel { // after a cancellation the server is standalone, and its progress does not matter
		steps := sesamsync.Compare(tx.Tables, &s)
		if len(s.Sync.PendingSteps) > 0 {
			remaining := remote.StepHashes(steps)
			s.Sync.PendingSteps = slices.DeleteFunc(slices.Clone(s.Sync.PendingSteps), func(wish uint64) bool {
				return !remote.ContainsHash(remaining, wish)
			})
		}

		s.Sync.End(j.Steps, remote.Rejected(steps, j.Steps), j.Status != fsm.Succeeded,
			o.AllTried || j.Status == fsm.Succeeded, j.Error, tx.At)
	}

	fsm.Put(tx, tx.Servers, &s)
	j.DropSecrets()
}

// completedSteps returns the steps of an order that were carried out, as far as that is known.
func completedSteps(o *fsm.Outcome, steps []fsm.Step) (done []fsm.Step) {
	if o.Status != fsm.Succeeded && len(o.UndoneSteps) == 0 {
		return nil
	}

	for i := range steps {
		if !slices.Contains(o.UndoneSteps, int32(i)) {
			done = append(done, steps[i])
		}
	}

	return done
}

// recordCompletedStep records in an object of a server what the cluster has done with it, and that
// the last change there was the cluster's.
func recordCompletedStep(tx *fsm.Tx, m *sesamstate.RemoteObject, action fsm.StepKind, j *catalog.Job) {
	done := *m
	if m.Kind == fsm.ServerUser && m.UpdatedAt < j.CreatedAt && tx.Version() >= 9 {
		done.Changed = 0 // the report of this change comes later, and must not look like a reset of the password
	}

	done.ChangedBy = access.OriginCluster
	done.Managed = m.Managed || action == fsm.CreateStep || action == fsm.ChangeStep
	done.DisabledByCluster = m.DisabledByCluster || action == fsm.DisableStep
	fsm.Put(tx, tx.RemoteObjects, &done)
}

// recordPasswordDelivery records that a server has got the password with that ciphertext.
func recordPasswordDelivery(tx *fsm.Tx, user, server string, sealed []byte) {
	p, ok := tx.Passwords.Get(user)
	if ok && slices.Equal(p.Sealed, sealed) { // otherwise the password has been changed again since
		sesamcmd.RemovePasswordRecipient(tx, p, server)
	}
}
