package sesamsync

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
	"bcm/fsm/table"
)

// decideChange decides about the password and the gains of an object that the server has. Only accounts have one.
func (c *comparison) decideChange(w *wish, wanted *fsm.Facts) sesamaccount.Change {
	if w.pairing.Kind != fsm.ServerUser {
		return sesamaccount.Apply
	}
	return sesamaccount.DecideChange(c.passwordOf(&w.pairing), c.gainOf(w, wanted))
}

func (c *comparison) passwordOf(pairing *fsm.Pairing) sesamaccount.Password {
	l := *pairing
	l.Edited = l.Edited && !c.ReplaysBefore(16) // older formats only send the password again

	u, isUser := c.Users.Get(l.Object)
	p, isPending := c.Passwords.Get(l.Object)

	return sesamaccount.JudgePassword(&l, sesamaccount.UserPassword{
		Exists:   isUser && u.Password != fsm.NoPassword,
		IsMissed: isPending && len(p.Sealed) == 0 && slices.Contains(p.Waiting, c.server.ID),
	})
}

func (c *comparison) gainOf(w *wish, wanted *fsm.Facts) sesamaccount.Gain {
	switch {
	case len(c.gainsOf(withCoveredGroups(&w.row.Facts, wanted), wanted)) == 0:
		return sesamaccount.NoGain
	case c.onlyGetsBack(w, wanted):
		return sesamaccount.GetsBack
	case w.isOrdered():
		return sesamaccount.OrderedGain
	}

	return sesamaccount.OtherGain
}

// withCoveredGroups returns an account's facts with the wanted groups whose rights it has already.
func withCoveredGroups(was, wanted *fsm.Facts) *fsm.Facts {
	has := *was
	for _, group := range fsm.Without(wanted.Groups, was.Groups) {
		if sesamaccount.Covers(was.Groups, group) {
			has.Groups = table.SortedSet(slices.Concat(has.Groups, []string{group}))
		}
	}

	return &has
}

// onlyGetsBack reports whether an account had all that it would gain until it was changed on the server.
func (c *comparison) onlyGetsBack(w *wish, wanted *fsm.Facts) bool {
	if w.pairing.BeforeEdit == nil {
		return false
	}

	had := *w.pairing.BeforeEdit
	staying := fsm.Without(wanted.Groups, fsm.Without(wanted.Groups, w.row.Facts.Groups))
	had.Groups = table.SortedSet(slices.Concat(had.Groups, staying))

	return len(c.gainsOf(&had, wanted)) == 0
}

// onlyWithdrawals returns the wanted facts without their gains.
func (c *comparison) onlyWithdrawals(was *fsm.Facts, wanted fsm.Facts) fsm.Facts {
	wanted.Enabled = wanted.Enabled && was.Enabled
	groups := slices.Clone(withCoveredGroups(was, &wanted).Groups)
	wanted.Groups = slices.DeleteFunc(groups, func(name string) bool {
		isWanted := slices.Contains(wanted.Groups, name) || sesamaccount.Covers(wanted.Groups, name)
		return !isWanted && !c.isDeniedGroup(name)
	})

	return wanted
}

// addSecret adds the password or secret that the server still has to get.
func (c *comparison) addSecret(step *fsm.Step, decision sesamaccount.Change) {
	if step.Kind != fsm.ServerUser && step.Kind != fsm.ServerCredential {
		return
	}

	step.User = step.Object
	step.ResetPassword = decision == sesamaccount.ResetFirst
	if decision.MaySendPassword() {
		addSecret(c.Tables, c.server, step)
	}
	if step.ResetPassword && len(step.Sealed) == 0 {
		step.Fields = append(step.Fields, fsm.FactPassword)
	}
}
