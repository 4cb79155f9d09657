package placement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// Wait says what a run waits for. The zero value means that a node gets the run in a moment.
type Wait struct {
	Text  string     // a clause such as "storage-2, which has the data of web-1, is offline"
	Node  string     // id of the node that the run waits for, if it is only one
	Since table.Time // when this node was last online

	InTurn bool // it only waits for other runs, so nobody needs to act
}

func waitf(format string, args ...any) Wait { return Wait{Text: fmt.Sprintf(format, args...)} }

func inTurn(w Wait) Wait {
	w.InTurn = true
	return w
}

// BackupWait returns why no node has started a queued or interrupted backup yet. It follows the
// rules by which the leader assigns backups to nodes.
func BackupWait(v *fsm.View, b *fsm.Backup) Wait {
	client, ok := v.Clients.Get(b.Client)
	if !ok {
		return Wait{}
	}

	b = v.NextAttempt(b)
	a, ok := v.Assignments.Get(b.Client)
	if !ok || len(a.Storages) == 0 {
		return noStorageWait(v, client)
	}

	storage := a.Storages[0]
	if w := cmp.Or(unavailability(v, storage, DescribeData(v, b)), sickWait(v, storage)); w.Text != "" {
		return w
	}
	if w := cmp.Or(RefillWait(v, b.Repository), VolumeWait(v, b.Repository, fsm.VolumesChanged)); w.Text != "" {
		return w
	}
	if why := v.WhyLocked(b.Repository); why != "" {
		return Wait{Text: why, InTurn: true}
	}
	if b.Task != "" && v.WaitsForOwnTask(b) {
		return inTurn(waitf("another backup of this task is running"))
	}

	limit := limitWait(v, client, storage)
	if limit.Text != "" && b.Part != fsm.LogPart {
		return limit
	}
	if client.Node != "" {
		return cmp.Or(agentWait(v, client, &b.Run), crowdWait(v))
	}

	if t, ok := v.Tasks.Get(b.Task); ok {
		if why := WhyNoNodeLeft(v, t); why != "" {
			return waitf("%s; choose another node: bcm task update %s --node NAME", why, advice.Quote(t.Name))
		}
	}

	runners := RunnersOfBackup(v, b)
	w := backupManagerWait(v, func(n *fsm.Node) bool {
		return n.WhyUnfit(&client.Placement.Managers) == "" && runners.Has(n)
	})
	if w.Text == "" {
		return retryWait(&b.Run)
	}
	if !w.InTurn {
		w.Text += runners.explain()
	}

	return w
}

// limitWait returns a reason if a client or its storage has as many backups as it may.
func limitWait(v *fsm.View, client *fsm.Client, storage string) Wait {
	n, ok := v.Nodes.Get(storage)
	if ok && n.Parallel > 0 && v.Backups.Count("writing", storage) >= n.Parallel {
		return Wait{
			Text:   fmt.Sprintf("%s already receives %s, which is its limit", n.Name, backupCountText(n.Parallel)),
			Node:   n.ID,
			InTurn: true,
		}
	}

	if client.Parallel > 0 && v.Backups.Count("busy", client.ID) >= client.Parallel {
		limit := backupCountText(client.Parallel)
		return inTurn(waitf("%s already has %s running, which is its limit", client.Name, limit))
	}

	return Wait{}
}

// WhyNoNodeLeft returns why a task can't run if all nodes that may run it were removed, otherwise
// "".
func WhyNoNodeLeft(v *fsm.View, t *fsm.Task) string {
	if t.Home != nil && !v.Nodes.Has(t.Home.Node) {
		r := RunnersOfTask(v, t)
		if r.home != nil && len(r.IDs()) == 0 {
			return "the task stays with the machine of " + v.NodeName(t.Home.Node) + ", which was removed"
		}
	}

	if len(t.Nodes) == 0 || slices.ContainsFunc(t.Nodes, v.Nodes.Has) {
		return ""
	}

	var names []string
	for _, id := range t.Nodes {
		names = append(names, fsm.NameOf(v.Tombstones, v.Nodes, id))
	}

	verb := "were"
	if len(names) == 1 {
		verb = "was"
	}

	return fmt.Sprintf("the task may only run on %s, which %s removed", strings.Join(names, " and "), verb)
}

// JobWait returns why no node has started a queued or interrupted job yet.
func JobWait(v *fsm.View, j *fsm.Job) Wait {
	if j.Kind == fsm.ChangeJob {
		return cmp.Or(Wait{Text: sesamclient.WhyUnwritable(v.Tables, j.Server)}, retryWait(&j.Run))
	}

	r, ok := v.Repositories.Get(j.Repository)
	if !ok || j.Server != "" {
		return retryWait(&j.Run)
	}
	if w := UpgradeWait(v, j); w.Text != "" {
		return w
	}
	if j.Kind.NeedsLease() && v.Jobs.Count("lease", r.ID) > 0 {
		return inTurn(waitf("another maintenance job of this repository is running"))
	}

	refill := RefillWait(v, r.ID)
	if refill.Text != "" && (j.Kind.Writes() || j.OnPrimary) {
		return refill
	}

	from := dispatch.StoragesForJob(v, r, j)
	switch {
	case j.Storage != "":
		from = []string{j.Storage}
	case (j.Kind == fsm.ForgetJob || j.Kind == fsm.PruneJob || j.OnPrimary) && len(r.Storages) > 0:
		from = r.Storages[:1]
		if w := sickWait(v, from[0]); w.Text != "" {
			return w
		}
	}

	what := "repository " + r.Name
	if b, ok := v.Backups.Get(j.Backup); ok {
		what = DescribeData(v, b)
	}
	if w := WhyUnreadable(v, what, from); w.Text != "" {
		return withRemovableDisk(v, j, w)
	}
	if w := JobVolumeWait(v, j); w.Text != "" {
		return w
	}

	if j.Kind.Role() == fsm.RoleStorage {
		if w := bucketWait(v, j.RequestedNode, what); w.Text != "" {
			return w
		}
	}

	w := Wait{}
	if j.RequestedNode == "" {
		w = backupManagerWait(v, MayRun(v, j))
	} else if RunsDuringDrain(v, j) {
		return retryWait(&j.Run)
	} else if w = unavailability(v, j.RequestedNode, ""); w.Text == "" {
		n, ok := v.Nodes.Get(j.RequestedNode)
		if ok && isBusy(v, n) {
			w = Wait{Text: n.Name + " is busy with other work", Node: n.ID, InTurn: true}
		}
	}

	if w.Text == "" {
		return retryWait(&j.Run)
	}

	return w
}

// DescribeData returns a phrase such as "the data of web-1", for [WhyUnreadable].
func DescribeData(v *fsm.View, b *fsm.Backup) string {
	if c, ok := v.Clients.Get(b.Client); ok {
		return "the data of " + c.Name
	}
	return "the data of this backup"
}

// WhyUnreadable returns why data can't be read on any of these storages, or the zero value if one
// of them is available. what names the data.
func WhyUnreadable(v *fsm.View, what string, storages []string) Wait {
	var names []string
	var last Wait
	for _, id := range storages {
		n, ok := v.StorageNode(id)
		if !ok {
			continue
		}
		if last = unavailability(v, id, what); last.Text == "" {
			return Wait{}
		}

		names = append(names, n.Name)
	}

	switch len(names) {
	case 0:
		return waitf("no storage has %s any more", what)
	case 1:
		return last
	}

	return waitf("all storages with %s are unavailable: %s", what, strings.Join(names, ", "))
}

// unavailability returns why a node is not available now. data names what the run needs from a
// storage; it is "" for other nodes.
func unavailability(v *fsm.View, id, data string) Wait {
	if data != "" {
		if w := bucketWait(v, id, data); w.Text != "" {
			return w
		}
	}

	n, ok := v.Nodes.Get(id)
	if !ok && data != "" {
		return waitf("the storage that had %s has been removed", data)
	} else if !ok {
		return waitf("the node for this work has been removed")
	}

	name := n.Name
	if data != "" {
		name += ", which has " + data + ","
	}

	switch {
	case n.Status == fsm.Left:
		return Wait{
			Text:  name + " was shut down",
			Node:  id,
			Since: n.UpdatedAt,
		}
	case !n.Up():
		return Wait{
			Text:  fmt.Sprintf("%s is %s", name, n.Status),
			Node:  id,
			Since: max(n.LastSeen, n.CreatedAt),
		}
	case n.Mode == fsm.Maintenance:
		return Wait{Text: name + " is in maintenance", Node: id}
	case !n.HasDisk():
		return Wait{Text: name + " waits for its removable disk", Node: id}
	case n.Mode == fsm.Draining && data == "":
		return Wait{Text: name + " is draining and gets no new work", Node: id}
	case data == "":
		return sickWait(v, id)
	}

	return Wait{}
}

// sickWait returns a reason if a node can't write to its disk.
func sickWait(v *fsm.View, id string) Wait {
	n, ok := v.Nodes.Get(id)
	if !ok || !n.Sick {
		return Wait{}
	}

	return Wait{Text: n.Name + " can't work: " + n.Reason, Node: id}
}

func noStorageWait(v *fsm.View, client *fsm.Client) Wait {
	if v.Nodes.Count("role", fsm.RoleStorage) == 0 {
		return waitf("the grid has no storage yet; bcm storage add adds one")
	}
	return waitf("no storage is available for the data of %s; bcm client explain %s says why", client.Name,
		advice.Quote(client.Name))
}

// backupManagerWait returns why no backup manager can take a run now. fits selects those that may.
func backupManagerWait(v *fsm.View, fits func(*fsm.Node) bool) Wait {
	var absent Wait
	eligible, full := 0, 0
	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if !fits(n) {
			continue
		}

		eligible++
		if w := unavailability(v, n.ID, ""); w.Text != "" {
			absent = w
		} else if !isBusy(v, n) {
			return Wait{}
		} else {
			full++
		}
	}

	switch {
	case v.Nodes.Count("role", fsm.RoleBackupManager) == 0:
		return waitf("the grid has no backup manager yet; bcm node add NAME --roles %s adds one", fsm.RoleBackupManager)
	case eligible == 0:
		return waitf("no backup manager meets the requirements of the task and its client")
	case full > 0 && eligible < v.Nodes.Count("role", fsm.RoleBackupManager):
		return inTurn(waitf("all backup managers that may do this work are busy"))
	case full > 0:
		return inTurn(waitf("all available backup managers are busy"))
	case eligible == 1:
		return absent
	}

	return waitf("none of the %d backup managers for this work is available", eligible)
}

func isBusy(v *fsm.View, n *fsm.Node) bool { return v.UsedSlots(n.ID) >= n.Slots }

// retryWait returns the reason for a run that waits only because its last attempt failed.
func retryWait(r *fsm.Run) Wait {
	if r.Status != fsm.Interrupted {
		return Wait{}
	}
	return inTurn(waitf("the last attempt was interrupted; the next one begins soon"))
}

func backupCountText(n int) string {
	if n == 1 {
		return "a backup"
	}
	return fmt.Sprintf("%d backups", n)
}
