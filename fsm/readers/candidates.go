package readers

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/division"
	"bcm/fsm/grid"
	"bcm/fsm/volumes"
)

// OfTask returns the backup managers that could be readers of a task's backups now. They may be
// busy, and only a reader's proof shows whether it sees the source.
func OfTask(t *fsm.Tables, task *catalog.Task) []*grid.Node {
	client, ok := t.Clients.Get(task.Client)
	if !ok || client.Node != "" || len(task.Source.Command) > 0 {
		return nil
	}

	return slices.DeleteFunc(suitable(t, client), func(n *grid.Node) bool {
		return len(task.Nodes) > 0 && !slices.Contains(task.Nodes, n.ID)
	})
}

// OfRun is like [OfTask], for the backup or job with an id.
func OfRun(t *fsm.Tables, id string) []*grid.Node {
	if j, ok := t.Jobs.Get(id); ok {
		return OfJob(t, j)
	}

	if b, ok := t.Backups.Get(id); ok {
		if task, ok := t.Tasks.Get(b.Task); ok {
			return OfTask(t, task)
		}
	}

	return nil
}

// OfJob is like [OfTask], for a restore or a verification. Readers get the key of the repository,
// so they must meet the placement rules of the clients whose data the job reads.
func OfJob(t *fsm.Tables, j *catalog.Job) []*grid.Node {
	if b, ok := t.Backups.Get(j.Backup); ok {
		if client, ok := t.Clients.Get(b.Client); ok {
			return suitable(t, client)
		}
	}

	return suitable(t, slices.Collect(t.Clients.By("repository", j.Repository))...)
}

// suitable returns the backup managers that accept parts and may process the data of the clients.
func suitable(t *fsm.Tables, clients ...*catalog.Client) (nodes []*grid.Node) {
	for n := range t.Nodes.By("role", grid.RoleBackupManager) {
		ready := n.Ready(grid.RoleBackupManager) && n.CanActAs(grid.RoleBackupManager)
		excludes := func(c *catalog.Client) bool {
			return n.WhyUnfit(&c.Placement.Managers) != "" || !volumes.CanUse(t, n, c.Repository)
		}
		if ready && n.Understands >= division.Since && !slices.ContainsFunc(clients, excludes) {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

// Reasons why a run is not divided.
const (
	OneReader     = "one reader is set"
	OldManagers   = "not all managers have been upgraded to a version that divides runs"
	OwnAgent      = "the client has its own agent, and no other node can reach its files"
	CommandSource = "the source is a command, whose output only one node can read"
	OneRead       = "the task allows only one read at a time"
	NoOtherNode   = "no other backup manager is online, active, up to date and allowed to process this data"
)

// WhyNotTask returns why the cluster would not let a backup of the task be divided now, "" if it
// would.
func WhyNotTask(t *fsm.Tables, task *catalog.Task) string {
	if why := WhyNotSettings(t, task); why != "" {
		return why
	}
	if len(OfTask(t, task)) < 2 {
		return NoOtherNode
	}

	return ""
}

// WhyNotSettings is like [WhyNotTask], but ignores which nodes are available.
func WhyNotSettings(t *fsm.Tables, task *catalog.Task) string {
	client, ok := t.Clients.Get(task.Client)
	switch {
	case ok && client.Node != "":
		return OwnAgent
	case len(task.Source.Command) > 0:
		return CommandSource
	case t.Version() < division.Since:
		return OldManagers
	case task.Readers.Limit() == 1:
		return OneReader
	case task.MaxReads == 1:
		return OneRead
	}

	return ""
}

// WhyNotNode returns why a node can't divide its runs, "" if it can.
func WhyNotNode(n *grid.Node) string {
	switch {
	case n.Has(grid.RoleClient):
		return OwnAgent
	case n.Understands < division.Since:
		return fmt.Sprintf("node %s runs version %s, which can't divide runs; update it", n.Name, n.Version)
	}

	return ""
}

// WhyNoDivision returns why the backup or job with an id has no row in the table of divisions. It
// returns "" for a run that asks for several readers and waits for its first attempt.
func WhyNoDivision(t *fsm.Tables, id string) string {
	j, ok := t.Jobs.Get(id)
	if ok && j.Readers.Limit() > 1 {
		return whyNotStarted(&j.Run)
	}

	b, ok := t.Backups.Get(id)
	if !ok {
		return OneReader
	}

	task, ok := t.Tasks.Get(b.Task)
	if !ok {
		return OneReader
	}

	why := WhyNotSettings(t, task)
	switch {
	case why != "":
		return why
	case b.Attempt > 0:
		return "one reader was set when it started"
	}

	return whyNotStarted(&b.Run)
}

func whyNotStarted(r *fsm.Run) string {
	if r.Status.Ended() {
		return "it ended before it started"
	}
	return ""
}
