package command

import "bcm/fsm"

// assignRun assigns a run to a node. from and attempt are what the plan saw.
func assignRun(tx *fsm.Tx, r *fsm.Run, from fsm.Status, attempt int32, node string) error {
	if err := r.Assign(from, attempt, node, fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}); err != nil {
		return err
	}

	n, ok := tx.Nodes.Get(node)
	if !ok {
		return fsm.MissingObject("node", node)
	}

	r.Node = n.ID // shares the string, to save memory
	return nil
}

// interruptRun gives up an attempt. The attempt doesn't count towards the limit if a client's
// machine is asleep or switched off.
func interruptRun(tx *fsm.Tx, r *fsm.Run, attempt, maxAttempts int32, why fsm.Failure) error {
	n, ok := clientAgentOf(tx, r)
	if ok && (!n.Up() || why.Why() == fsm.CauseShutdown) {
		r.Absences++
	}

	err := r.Interrupt(tx.AuthorNode(), attempt, maxAttempts, why.Text, tx.At)
	if err == nil && !r.Overdue { // an overdue run keeps its error
		r.Cause = why.Cause
	}

	return err
}

// finishRun records the end of an attempt. A machine that wakes up has lost its access to the
// storage; the resulting failure doesn't end the run.
func finishRun(tx *fsm.Tx, r *fsm.Run, attempt int32, o *fsm.Outcome) (again bool, err error) {
	_, ok := clientAgentOf(tx, r)
	if ok && r.GivenUp() && o.Status == fsm.Failed {
		return false, fsm.Errorf(fsm.Conflict, "attempt %d was interrupted, and another one follows", attempt)
	}

	again, err = r.Finish(tx.AuthorNode(), attempt, o.Status, o.Message(), tx.At)
	if err == nil && !again && !r.Overdue {
		r.Cause = o.Cause
	}

	return again, err
}

// clientAgentOf returns the node of a run, and whether it is a client's agent. Such a machine may
// sleep or be switched off at any time.
func clientAgentOf(tx *fsm.Tx, r *fsm.Run) (*fsm.Node, bool) {
	n, ok := tx.Nodes.Get(r.Node)
	return n, ok && n.Has(fsm.RoleClient) && !tx.ReplaysBefore(6)
}
