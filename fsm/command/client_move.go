package command

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamclient"
)

// MoveClients starts or continues the moves of clients to a SEP sesam server. A server that all leave is drained.
type MoveClients struct{ sesamclient.Request }

// Drains reports whether the command takes all clients away from a server.
func (c *MoveClients) Drains() bool { return c.From != "" && c.From != c.To }

// AuditObject names the object of a refusal.
func (c *MoveClients) AuditObject() (noun, ref string) {
	if c.From == "" {
		return fsm.ClientSchema.Name, c.Client
	}
	return fsm.NodeSchema.Name, c.From
}

// Apply refuses a named client that can't move. Of all clients of a server, it moves those that can.
func (c *MoveClients) Apply(tx *fsm.Tx) (string, error) {
	plans, err := sesamclient.PlanMoves(tx.Tables, c.Request, tx.At)
	if err != nil {
		return "", err
	}
	if c.From != "" {
		tx.SetObject(fsm.NodeSchema.Name, c.From, tx.NodeName(c.From))
	}

	tx.NoteOutsideLoss(c.describeLoss(tx, plans))

	started := 0
	for _, p := range plans {
		switch err := tx.CheckAccess(p.Guards()...); {
		case err != nil:
			return "", err
		case len(p.Blockers) == 0:
			startMove(tx, p.Move)
			started++
		case c.From == "":
			return "", fsm.Errorf(fsm.Conflict, "client %s can't move: %s",
				p.Move.Client, strings.Join(p.Blockers, "; "))
		}
	}

	if c.Drains() && (started > 0 || len(plans) == 0) {
		_, err = (&UpdateNode{ID: c.From, Mode: new(fsm.Draining)}).Apply(tx)
	}

	tx.Detail = fmt.Sprintf("%s to %s", fsm.Plural(started, "client"), tx.NodeName(c.To))
	for _, choice := range c.Choices {
		tx.Detail += "; " + choice
	}
	for _, old := range slices.Sorted(maps.Keys(c.Pools)) {
		tx.Detail += fmt.Sprintf("; pool %s → %s", old, c.Pools[old])
	}

	return c.To, err
}

// describeLoss returns "" unless the target keeps backups for a shorter time.
func (c *MoveClients) describeLoss(tx *fsm.Tx, plans []*sesamclient.Plan) string {
	n := len(onlyThose(plans, func(p *sesamclient.Plan) bool { return p.Shorter && len(p.Blockers) == 0 }))
	if n == 0 {
		return ""
	}

	return fmt.Sprintf("it shortens the retention of %s by a move to %s", fsm.Plural(n, "client"), tx.NodeName(c.To))
}

func startMove(tx *fsm.Tx, m *fsm.ClientMove) {
	id, name := fsm.RemoteObjectID(m.From, fsm.ServerClient, m.Client), tx.NodeName(m.From)+"/"+m.Client
	tx.SetObject(fsm.ClientSchema.Name, id, name)
	if tx.Object.ID != id {
		tx.AddAuditRow(fsm.ObjectRef{Noun: fsm.ClientSchema.Name, ID: id, Name: name}, "to "+tx.NodeName(m.To.Server))
	}

	// The new plan waits for the job of the earlier one. A backup may take hours, or its server may be dead.
	old, _ := tx.ClientMoves.Get(m.ID)
	j, ok := tx.Jobs.Get(m.Job)
	if ok && (old.To.Server != m.To.Server || m.Rescue && !old.Rescue) {
		cancelled := *j
		_ = cancelled.CancelAt(tx.At) // it fails only for a job that has ended
		fsm.Put(tx, tx.Jobs, &cancelled)
	}

	m.By, m.RetryAt = tx.By, 0
	putClientMove(tx, m)
}

func putClientMove(tx *fsm.Tx, m *fsm.ClientMove) {
	fsm.Normalise(tx, m)
	fsm.Put(tx, tx.ClientMoves, m)
}

// ContinueClientMove records the result of a move's job, or else creates its next one.
type ContinueClientMove struct {
	ID string `cbor:"id"`
}

// Apply has no effect if the move must wait.
func (c *ContinueClientMove) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.ClientMoves.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("move", c.ID)
	}

	if m := sesamclient.Settle(tx.Tables, old, tx.At); m != nil {
		putClientMove(tx, m)
		if m.Defined && !old.Defined {
			shareWithCopies(tx, m)
		}
		if m.Switched && !old.Switched {
			switchClient(tx, m)
		}
		return c.ID, nil
	}

	m, step := old.Clone(), sesamclient.NextOf(tx.Tables, old).MoveStep
	if m.Job != "" || step.Do == "" {
		return c.ID, nil
	}

	if j, err := sesamclient.JobFor(tx.Tables, m, step); err != nil {
		sesamclient.RecordFailure(m, step, err.Error())
	} else {
		j.ID = fsm.DeriveID(m.ID, fmt.Sprint(tx.Epoch(), tx.Index, tx.EntryInRecord))
		m.Job, m.Step = j.ID, step
		fsm.Put(tx, tx.Jobs, j)
	}

	putClientMove(tx, m)
	return c.ID, nil
}

// switchClient makes the target responsible for a client. It stays on the other servers as retired, for restores.
func switchClient(tx *fsm.Tx, m *fsm.ClientMove) {
	source, _ := tx.Servers.Get(m.From)
	wasRouted := false

	for _, place := range m.Former {
		isSame := tx.MoveOf(place.Server, m.Client) != nil
		changeServerRow(tx, place.Server, func(s *fsm.SesamServer) {
			wasRouted = wasRouted || s.Routed[m.Client]
			s.Routed = fsm.WithEntry(s.Routed, m.Client, false)
			s.Retired = fsm.WithEntry(s.Retired, m.Client, isSame || s.Retired[m.Client])
		})
	}

	changeServerRow(tx, m.To.Server, func(s *fsm.SesamServer) {
		s.Routed = fsm.WithEntry(s.Routed, m.Client, wasRouted || s.Routed[m.Client])
		s.Retired = fsm.WithEntry(s.Retired, m.Client, false)
		for _, task := range m.Tasks {
			s.MaxAges = fsm.WithEntry(s.MaxAges, m.To.NameOf(task.Name), fsm.ValueOf(source).MaxAges[task.Name])
		}
	})

	own, _ := tx.Clients.Named(m.Client)
	a, ok := tx.Assignments.Get(fsm.ValueOf(own).ID)
	if ok && m.Place(a.Server) != nil {
		setAssignedServer(tx, a, m.To.Server)
	}

	retireRemovedTasks(tx, m)
	dropKept(tx, fsm.RemoteObjectID(m.From, fsm.ServerClient, m.Client))
}

// retireRemovedTasks retires the stopped tasks of a returning client that a person has removed on another server.
func retireRemovedTasks(tx *fsm.Tx, m *fsm.ClientMove) {
	for task := range tx.RemoteObjects.By("place", fsm.ServerKindKey(m.To.Server, fsm.ServerTask)) {
		isRemovedThere := func(place fsm.ClientPlace) bool {
			s, ok := tx.Servers.Get(place.Server)
			return ok && sesamclient.IsRemoved(s, place.NameOf(m.To.TaskOf(task.Name)), task.Facts.Enabled)
		}

		hasStayed := task.Parent == m.Client && m.TaskOn(task.Server, task.Name) == nil
		if hasStayed && slices.ContainsFunc(m.Former, isRemovedThere) {
			setRetired(tx, m.To.Server, fsm.ListKey(fsm.ServerTask, task.Name), true)
		}
	}
}

// dropClientsOf forgets the kept clients of a removed server, and its part in moves.
func dropClientsOf(tx *fsm.Tx, server string) {
	for _, k := range slices.Collect(tx.KeptClients.By("server", server)) {
		dropKept(tx, k.ID)
	}

	for _, old := range slices.Collect(tx.ClientMoves.By("server", server)) {
		m := old.Clone()
		m.Former = onlyThose(m.Former, func(p fsm.ClientPlace) bool { return p.Server != server })
		if m.Step.Server == server {
			m.Step = fsm.MoveStep{}
		}

		source := m.Place(m.From)
		if m.To.Server == server && !m.Switched && source != nil {
			m.To, m.Defined = *source, false
			m.Former = onlyThose(m.Former, func(p fsm.ClientPlace) bool { return p.Server != m.From })
			m.Error = "its new server was removed, and tasks that had moved stay disabled until it is moved back"
			m.Step, m.Pools = fsm.MoveStep{}, nil
		}

		if m.To.Server != server {
			putClientMove(tx, m)
			continue
		}

		fsm.Drop(tx, tx.ClientMoves, m.ID)
		// The grid knows no other backups of the client now.
		changeServerRow(tx, m.From, func(s *fsm.SesamServer) { s.Retired = fsm.WithEntry(s.Retired, m.Client, false) })
	}
}

// haltMoves lets the moves to a server wait for a person, because the state may be older than their last steps.
func haltMoves(tx *fsm.Tx, server string) {
	for _, old := range slices.Collect(tx.ClientMoves.By("open", server)) {
		m := old.Clone()
		m.Error, m.Step = "the cluster was recovered from an older state", fsm.MoveStep{}
		putClientMove(tx, m)
	}
}
