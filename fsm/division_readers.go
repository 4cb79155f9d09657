package fsm

import (
	"fmt"
	"slices"
)

// Readers is how many nodes may work on one run at once: a number, or [AutoReaders]. Zero means 1.
type Readers int

// AutoReaders divides a run among at most [MaxAutoReaders] nodes if it is large enough.
const AutoReaders Readers = -1

// Limits of divided runs.
const (
	MaxReaders     = 64
	MaxAutoReaders = 4
	// MaxReads is the greatest limit of simultaneous operations on a source.
	MaxReads = 4096
)

// Limit returns the greatest number of nodes that work on the run at once.
func (r Readers) Limit() int {
	if r == AutoReaders {
		return MaxAutoReaders
	}
	return max(int(r), 1)
}

// Check returns an error for a number that is out of range.
func (r Readers) Check() error {
	if r < AutoReaders || r > MaxReaders {
		return InvalidField("readers", "must lie between 1 and %d, or be auto", MaxReaders)
	}
	return nil
}

// ReadersOfTask returns the backup managers that could be readers of a task's backups now. They may be
// busy, and whether a node really sees the source is checked only when it gets a part.
func ReadersOfTask(t *Tables, task *Task) []*Node {
	client, ok := t.Clients.Get(task.Client)
	if !ok || client.Node != "" || task.Source.Kind().Undivided != "" {
		return nil
	}

	return slices.DeleteFunc(suitable(t, client), func(n *Node) bool {
		return len(task.Nodes) > 0 && !slices.Contains(task.Nodes, n.ID)
	})
}

// ReadersOfRun is like [ReadersOfTask], for the backup or job with an id.
func ReadersOfRun(t *Tables, id string) []*Node {
	if j, ok := t.Jobs.Get(id); ok {
		return ReadersOfJob(t, j)
	}

	if b, ok := t.Backups.Get(id); ok {
		if task, ok := t.Tasks.Get(b.Task); ok {
			return ReadersOfTask(t, task)
		}
	}

	return nil
}

// ReadersOfJob is like [ReadersOfTask], for a restore or a verification. Readers get the key of the repository,
// so they must meet the placement rules of the clients whose data the job reads.
func ReadersOfJob(t *Tables, j *Job) []*Node {
	all := suitable(t, t.clientsOfJob(j)...)
	if j.Kind == RestoreJob && !t.AwaitsFormat(17) {
		all = slices.DeleteFunc(all, func(n *Node) bool { return !j.Restore.IsGuardedBy(n) })
	}

	return slices.DeleteFunc(all, func(n *Node) bool { return !j.Restore.IsUnderstoodBy(n) })
}

// suitable returns the backup managers that accept parts and may process the data of the clients.
func suitable(t *Tables, clients ...*Client) (nodes []*Node) {
	for n := range t.Nodes.By("role", RoleBackupManager) {
		ready := n.Ready(RoleBackupManager) && n.CanActAs(RoleBackupManager)
		excludes := func(c *Client) bool {
			return n.WhyUnfit(&c.Placement.Managers) != "" || !CanUseVolumes(t, n, c.Repository)
		}
		if ready && !n.Predates(7) && !slices.ContainsFunc(clients, excludes) {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

// Reasons why a run is not divided.
const (
	UndividedOneReader   = "one reader is set"
	UndividedOldManagers = "not all managers have been upgraded to a version that divides runs"
	UndividedOnAgent     = "the client has its own agent, and no other node can reach its files"
	UndividedCommand     = "the source is a command, whose output only one node can read"
	UndividedOneRead     = "the task allows only one read at a time"
	UndividedNoOtherNode = "no other backup manager is online, active, up to date and allowed to process this data"
)

// WhySettingsForbidDivision returns why backups of a task are never divided, "" if they may be.
func WhySettingsForbidDivision(t *Tables, task *Task) string {
	client, ok := t.Clients.Get(task.Client)
	switch {
	case ok && client.Node != "":
		return UndividedOnAgent
	case task.Source.Kind().Undivided != "":
		return task.Source.Kind().Undivided
	case t.ReplaysBefore(7):
		return UndividedOldManagers
	case task.Readers.Limit() == 1:
		return UndividedOneReader
	case task.MaxReads == 1:
		return UndividedOneRead
	}

	return ""
}

// WhyNoReader returns why a node can't divide its runs, "" if it can.
func WhyNoReader(n *Node) string {
	switch {
	case n.Has(RoleClient):
		return UndividedOnAgent
	case n.Predates(7):
		return fmt.Sprintf("node %s runs version %s, which can't divide runs; update it", n.Name, n.Version)
	}

	return ""
}

// WhyNoDivision returns why the backup or job with an id has no row in the table of divisions. It
// returns "" for a run that asks for several readers and waits for its first attempt.
func WhyNoDivision(t *Tables, id string) string {
	j, ok := t.Jobs.Get(id)
	if ok && j.Readers.Limit() > 1 {
		return whyNotStarted(&j.Run)
	}

	b, ok := t.Backups.Get(id)
	if !ok {
		return UndividedOneReader
	}

	task, ok := t.Tasks.Get(b.Task)
	if !ok {
		return UndividedOneReader
	}

	why := WhySettingsForbidDivision(t, task)
	switch {
	case why != "":
		return why
	case b.Attempt > 0:
		return "one reader was set when it started"
	}

	return whyNotStarted(&b.Run)
}

func whyNotStarted(r *Run) string {
	if r.Status.Ended() {
		return "it ended before it started"
	}
	return ""
}
