package command

import "bcm/fsm"

func awaitsMachine(tx *fsm.Tx, t *fsm.Token) bool {
	return !tx.ReplaysBefore(14) && tx.AwaitedMachine(t) != ""
}

// revokeOtherEnrolments ends the spare tokens of a client whose machine has just joined.
func revokeOtherEnrolments(tx *fsm.Tx, e *fsm.Enrolment) {
	if e == nil || tx.ReplaysBefore(14) {
		return
	}

	c, _ := tx.Clients.Get(e.ClientID())
	for _, t := range tx.EnrolmentsOf(c.Name) {
		withdrawToken(tx, *t)
	}
}

// awaitLostMachines keeps the enrolments that a restore undoes, so that alerts name their machines.
func awaitLostMachines(tx *fsm.Tx, previous *fsm.Tables) {
	for old := range previous.Tokens.By("kind", string(fsm.JoinToken)) {
		if old.Enrolment == nil {
			continue
		}

		c, existed := previous.Clients.Get(old.Enrolment.ClientID())
		hasJoined := existed && previous.Nodes.Has(c.Node) && old.Used > 0 && !old.Revoked
		isNewer := previous.AwaitedMachine(old) != "" && (old.Revoked || !tx.Tokens.Has(old.ID))

		t := *old
		t.Revoked, t.StillAwaited = true, true
		t.UpdatedAt = tx.At
		if existed && !tx.Clients.Has(c.ID) {
			t.Enrolment = withLostClient(*t.Enrolment, c)
		}

		if (hasJoined || isNewer) && awaitsMachine(tx, &t) {
			keepRow(tx, tx.Tokens, t)
		}
	}
}

// withLostClient lets an enrolment create its client again. It gets a repository when it is repeated.
func withLostClient(e fsm.Enrolment, c *fsm.Client) *fsm.Enrolment {
	e.Client = ""
	e.New = &fsm.NewClient{
		ID:        c.ID,
		Name:      c.Name,
		Address:   c.Address,
		Labels:    c.Labels,
		Copies:    c.Copies,
		Placement: c.Placement,
		Parallel:  c.Parallel,
		Stripes:   c.Stripes,
	}

	return &e
}
