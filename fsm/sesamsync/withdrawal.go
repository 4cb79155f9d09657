package sesamsync

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// Withdrawal is a change of the cluster that takes access away.
type Withdrawal struct {
	Kind   fsm.RemoteKind
	Name   string
	Change string // such as "was disabled"
}

// String returns a clause such as "user ada was disabled".
func (w Withdrawal) String() string {
	noun := strings.ReplaceAll(string(w.Kind), "-", " ")
	if w.Kind == fsm.ServerACL {
		noun = "access list"
	}

	return noun + " " + w.Name + " " + w.Change
}

// MissedWithdrawals returns the withdrawals that a managed server lacks, by its last known state, while it is
// disabled, unreachable or in maintenance.
func MissedWithdrawals(v *fsm.View, s *fsm.SesamServer) (missed []Withdrawal) {
	getsChanges := s.Reachable() && !InMaintenance(v.Tables, s)
	if s.Mode != fsm.Managed || getsChanges {
		return nil
	}

	for _, step := range ClusterChanges(v.Tables, s, Differences(v, s)) {
		if change := withdrawnBy(&step); change != "" {
			missed = append(missed, Withdrawal{step.Kind, step.Name, change})
		}
	}

	return append(missed, replacedPasswords(v.Tables, s)...)
}

// withdrawnBy describes the access that a step takes away. It returns "" if there is none.
func withdrawnBy(step *fsm.Step) string {
	switch {
	case step.Kind == fsm.ServerACL && step.Do == fsm.CreateStep:
		return "was set"
	case step.Kind == fsm.ServerACL && step.Do == fsm.ChangeStep:
		return describeLoss("no longer has ", step.Was.Rights, step.Facts.Rights)
	case step.Was == nil || !step.Was.Enabled:
		return ""
	case step.Do == fsm.RemoveStep:
		return "was removed"
	case !step.Facts.Enabled:
		return "was disabled"
	}

	if slices.Contains(step.Fields, fsm.FactRoles) {
		return describeLoss("lost the role ", step.Was.Roles, step.Facts.Roles)
	}

	return describeLoss("left ", step.Was.Groups, step.Facts.Groups)
}

// describeLoss returns the prefix with the items that only before has, or "" if there are none.
func describeLoss(prefix string, before, after []string) string {
	lost := fsm.Without(before, after)
	if len(lost) == 0 {
		return ""
	}

	return prefix + strings.Join(lost, ", ")
}

// replacedPasswords returns the accounts whose former password still works on a server. Steps can't tell
// that, because a password expires after a day.
func replacedPasswords(t *fsm.Tables, s *fsm.SesamServer) (all []Withdrawal) {
	for p := range t.Passwords.By("waiting", s.ID) {
		u, ok := t.Users.Get(p.ID)
		setSinceLastSync := p.Expires >= s.Sync.At.Add(fsm.KeepPasswords) &&
			fsm.ValueOf(u).UpdatedAt >= s.Sync.At // a login renews only the row of the password
		if !ok || !u.Enabled || !setSinceLastSync {
			continue
		}

		account, exists := AccountOn(t, u, s.ID)
		if exists && account.Facts.Enabled {
			all = append(all, Withdrawal{fsm.ServerUser, u.Name, "has a new password"})
		}
	}

	return all
}
