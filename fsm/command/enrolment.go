package command

import (
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
)

// checkEnrolment returns an error when a node could not join with the token, or when the author may
// not change the client.
func checkEnrolment(tx *fsm.Tx, e *fsm.Enrolment) error {
	if by := tx.AuthorUser(); by != nil {
		if err := tx.Access(by).Need(fsm.DataWrite, "a client to enrol"); err != nil {
			return err
		}
	}

	if err := checkBackupManagers(tx); err != nil {
		return err
	}

	if e.New == nil {
		if c, ok := tx.Clients.Get(e.Client); ok {
			if err := tx.CheckAccess(tx.GuardsOf(c)...); err != nil {
				return err
			}
		}
	}

	if err := removeFormerAgent(tx, e, ""); err != nil {
		return err
	}
	if err := applyEnrolment(tx, e, ""); err != nil {
		return err
	}

	tx.Rollback()
	return nil
}

// checkBackupManagers returns an error if one of them is too old for clients with an agent of their own.
func checkBackupManagers(tx *fsm.Tx) error {
	for n := range tx.Nodes.By("role", fsm.RoleBackupManager) {
		if n.Predates(5) { // see fillPruneOrder in package dispatch
			return fsm.Errorf(fsm.Conflict,
				"backup manager %s runs version %s, which can't protect the backups of clients "+
					"with an agent of their own; update it first",
				n.Ref(), n.Version)
		}
	}

	return nil
}

// removeFormerAgent removes the former agent of the client. It returns an error when that one is
// online.
func removeFormerAgent(tx *fsm.Tx, e *fsm.Enrolment, node string) error {
	c, ok := tx.Clients.Get(e.Client)
	if !ok || c.Node == node {
		return nil
	}

	old, ok := tx.Nodes.Get(c.Node)
	switch {
	case !ok:
		return nil
	case old.Up():
		return fsm.Errorf(fsm.Conflict,
			"client %s has its own agent already: node %s, which is %s; "+
				"to replace it, stop it or remove the node first: bcm node remove %s --force",
			c.Ref(), old.Ref(), old.Status, advice.Quote(old.Name))
	}

	return replaceNode(tx, old, node)
}

// applyEnrolment creates what the enrolment names, and attaches the node to the client.
func applyEnrolment(tx *fsm.Tx, e *fsm.Enrolment, node string) error {
	id := e.ClientID()
	if e.New != nil {
		if _, err := (*CreateClient)(e.New).Apply(tx); err != nil {
			return err
		}
	}

	old, ok := tx.Clients.Get(id)
	if !ok {
		return fsm.Errorf(fsm.Conflict, "the client to enrol was removed; start again: bcm client enroll NAME")
	}

	tx.Mentions = []fsm.ObjectRef{{Noun: tx.Clients.Name(), ID: id}}

	for other := range tx.Clients.By("repository", old.Repository) {
		if other.ID != id {
			return fsm.Errorf(fsm.Conflict,
				"client %s shares its repository with client %s, whose data its agent could read; "+
					"enrol the machine as a new client, under another name",
				old.Ref(), other.Ref())
		}
	}

	for other := range tx.Clients.By("node", node) {
		if other.ID != id {
			return fsm.Errorf(fsm.Conflict,
				"this machine is the agent of client %s; to enrol it as another client, empty its data directory first",
				other.Ref())
		}
	}

	c := *old
	c.Node = node
	fsm.Put(tx, tx.Clients, &c)

	for _, pinned := range slices.Collect(tx.Tasks.By("client", id)) {
		if len(pinned.Nodes) > 0 { // backup managers no longer read the client
			t := *pinned
			t.Nodes = nil
			fsm.Put(tx, tx.Tasks, &t)
		}
	}

	return createEnrolmentTask(tx, e)
}

func createEnrolmentTask(tx *fsm.Tx, e *fsm.Enrolment) error {
	if e.Schedule != nil {
		if _, ok := tx.Schedules.Find(e.Schedule.Name); !ok {
			if _, err := (*CreateSchedule)(e.Schedule).Apply(tx); err != nil {
				return err
			}
		}
	}

	if e.Task == nil {
		return nil
	}

	t := CreateTask(*e.Task)
	t.Source.Paths = slices.Clone(t.Source.Paths) // validation cleans the paths in place
	_, err := t.Apply(tx)

	return err
}

// replaceNode removes a node whose place another one takes.
func replaceNode(tx *fsm.Tx, old *fsm.Node, by string) error {
	if _, err := (&RemoveNode{ID: old.ID, Force: true}).Apply(tx); err != nil {
		return err
	}

	tx.Object = fsm.ObjectRef{} // the audit row is about the new node
	tx.AddAuditRow(fsm.ObjectRef{
		Noun: "nodes",
		ID:   old.ID,
		Name: old.Name,
	}, "replaced by node "+by)

	return nil
}
