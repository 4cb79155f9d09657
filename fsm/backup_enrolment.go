package fsm

import "slices"

// Enrolment makes the node that joins with a token the own agent of a client: it reads the
// files of its machine and runs commands there. It gets runs and secrets of this client only,
// and no backup manager reads the client's data any more, because the paths of its tasks are
// paths of that machine.
type Enrolment struct {
	Client   string          `cbor:"client,omitempty"`   // id of an existing client, which keeps its data
	New      *CreateClient   `cbor:"new,omitempty"`      // otherwise
	Schedule *CreateSchedule `cbor:"schedule,omitempty"` // for the task, unless there is one of that name
	Task     *CreateTask     `cbor:"task,omitempty"`     // nil for none
}

// check returns an error when a node could not join with the token, or when the author may not
// change the client.
func (e *Enrolment) check(tx *Tx) error {
	if by := tx.user(); by != nil {
		if err := tx.Access(by).Need(DataWrite, "a client to enrol"); err != nil {
			return err
		}
	}
	for n := range tx.Nodes.By("role", RoleBackupManager) {
		if n.Understands < 5 { // see [PrunePayload.fillOrder]
			return Errorf(Conflict, "backup manager %s runs version %s, which can't protect the backups of clients with an agent of their own; update it first", n.Name, n.Version)
		}
	}
	if e.New == nil {
		if c, ok := tx.Clients.Get(e.Client); ok {
			if err := tx.checkAccess(tx.GuardsOf(c)...); err != nil {
				return err
			}
		}
	}
	if err := e.makeRoom(tx, ""); err != nil {
		return err
	}
	if err := e.apply(tx, ""); err != nil {
		return err
	}
	tx.rollback()
	return nil
}

// makeRoom removes the former agent of the client. It returns an error when that one is online.
func (e *Enrolment) makeRoom(tx *Tx, node string) error {
	c, ok := tx.Clients.Get(e.Client)
	if !ok || c.Node == node {
		return nil
	}
	old, ok := tx.Nodes.Get(c.Node)
	switch {
	case !ok:
		return nil
	case old.Up():
		return Errorf(Conflict, "client %s has its own agent already: node %s, which is %s; to replace it, stop it or remove the node first: bcm node remove %s --force",
			c.Name, old.Name, old.Status, old.Name)
	}
	return tx.supersede(old, node)
}

// apply creates what the enrolment names, and attaches the node to the client.
func (e *Enrolment) apply(tx *Tx, node string) error {
	id := e.Client
	if e.New != nil {
		if _, err := e.New.apply(tx); err != nil {
			return err
		}
		id = e.New.ID
	}
	old, ok := tx.Clients.Get(id)
	if !ok {
		return Errorf(Conflict, "the client to enrol was removed; start again: bcm client enroll NAME")
	}
	for other := range tx.Clients.By("repository", old.Repository) {
		if other.ID != id {
			return Errorf(Conflict, "client %s shares its repository with client %s, whose data its agent could read; enrol the machine as a new client, under another name", old.Name, other.Name)
		}
	}
	for other := range tx.Clients.All() {
		if node != "" && other.Node == node && other.ID != id {
			return Errorf(Conflict, "this machine is the agent of client %s; to enrol it as another client, empty its data directory first", other.Name)
		}
	}
	c := *old
	c.Node = node
	put(tx, tx.Clients, &c)
	for _, pinned := range slices.Collect(tx.Tasks.By("client", id)) {
		if len(pinned.Nodes) > 0 { // they name backup managers
			t := *pinned
			t.Nodes = nil
			put(tx, tx.Tasks, &t)
		}
	}
	return e.createTask(tx)
}

func (e *Enrolment) createTask(tx *Tx) error {
	if e.Schedule != nil {
		if _, ok := tx.Schedules.Find(e.Schedule.Name); !ok {
			if _, err := e.Schedule.apply(tx); err != nil {
				return err
			}
		}
	}
	if e.Task == nil {
		return nil
	}
	t := *e.Task
	t.Source.Paths = slices.Clone(t.Source.Paths) // checking them changes them
	_, err := t.apply(tx)
	return err
}

// supersede removes a node whose place another one takes.
func (tx *Tx) supersede(old *Node, by string) error {
	if _, err := (&RemoveNode{ID: old.ID, Force: true}).apply(tx); err != nil {
		return err
	}
	tx.object = Object{} // the audit row is about the new one
	tx.also(Object{"nodes", old.ID, old.Name}, "replaced by node "+by)
	return nil
}

// enrolledIn returns the client of a repository that has an agent of its own, nil when there is
// none.
func (t *tables) enrolledIn(repository string) *Client {
	for c := range t.Clients.By("repository", repository) {
		if c.Node != "" {
			return c
		}
	}
	return nil
}

// checkNoAgent returns an error while a client has an agent.
func (t *tables) checkNoAgent(c *Client) error {
	if n, ok := t.Nodes.Get(c.Node); ok {
		return Errorf(Conflict, "client %s has its own agent; remove it first: bcm node remove %s", c.Name, n.Name)
	}
	return nil
}

// checkBackupNode returns an error when a node may not back up a client.
func (t *tables) checkBackupNode(client, node string) error {
	c, ok := t.Clients.Get(client)
	if n, there := t.Nodes.Get(node); ok && there && c.Node != node && (c.Node != "" || n.Has(RoleClient)) {
		return Errorf(Conflict, "node %s may not read the data of client %s", n.Name, c.Name)
	}
	return nil
}

// checkJobNode returns an error when the node is the agent of a client and the job is not for
// it. It must not maintain its own repository either, because it could shorten what is kept.
func (t *tables) checkJobNode(kind JobKind, repository string, n *Node) error {
	if !n.Has(RoleClient) {
		return nil
	}
	if own := t.enrolledIn(repository); !jobRules[kind].agent || own == nil || own.Node != n.ID {
		return invalidField("node", "node %s is the own agent of a client, and can only restore backups of that client; choose a %s", n.Name, RoleBackupManager)
	}
	return nil
}

// checkSnapshot returns an error when the agent of a client reports the snapshot of another
// backup as its own. The retention would delete it with the new backup.
func (tx *Tx) checkSnapshot(b *Backup, snapshot string) error {
	n, ok := tx.Nodes.Get(tx.node())
	if !ok || !n.Has(RoleClient) || snapshot == "" {
		return nil
	}
	for other := range tx.Backups.By("client", b.Client) {
		if other.ID != b.ID && other.Snapshot == snapshot {
			return Errorf(Denied, "snapshot %s belongs to backup %s", snapshot, other.ID)
		}
	}
	return nil
}

// agentReports are the commands that the own agent of a client may use. They are about the node
// itself and the runs that it has.
var agentReports = []string{"node.report", "node.claim", "node.leave", "certificate.issue",
	"backup.start", "backup.finish", "backup.interrupt", "backup.cleanup", "job.start", "job.finish", "job.interrupt"}
