package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Time that a reachable node has to start an attempt, or to end a cancelled one. After that, the
// attempt is interrupted, so that none gets stuck.
const (
	startGrace  = 5 * time.Minute
	cancelGrace = 5 * time.Minute
)

// Fail interrupts runs whose node can no longer work on them or does not do so in time, and runs
// that write to a removed or sick storage. This withdraws the node's permission to write, so that an
// attempt that continues unnoticed stores nothing. [placeWaiting] tries the run again later. Fail also
// ends backups that could not start within their window, and those that exceed the maximum
// runtime of their task.
func Fail(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	due := func(at time.Time) bool { // reports whether a time has come
		if at.After(now) {
			next = earlier(next, at)
			return false
		}
		return true
	}

	for _, b := range v.Backups.Walk("active", false, nil) {
		reason := cmp.Or(
			attemptFailure(v, &b.Run, &b.Meta, fsm.RoleBackupManager, due),
			storageFault(v, b.Storages),
			storageFault(v, volumePrimaries(v, b.Repository)),
		)
		if reason != "" {
			cmds = append(cmds, &command.InterruptBackup{
				ID:      b.ID,
				Attempt: b.Attempt,
				Reason:  reason,
			})

			continue
		}

		t, ok := v.Tasks.Get(b.Task)
		limited := ok && t.MaxRuntime > 0
		running := b.Status == fsm.Running && !b.Cancel
		if limited && running && due(b.StartedAt.Add(t.MaxRuntime).Time()) {
			cmds = append(cmds, &command.StopBackup{
				ID:      b.ID,
				Attempt: b.Attempt,
				Reason:  fmt.Sprintf("stopped: it took longer than %s, the most that its task allows", t.MaxRuntime),
			})
		}
	}

	for _, j := range v.Jobs.Walk("active", false, nil) {
		reason := cmp.Or(
			attemptFailure(v, &j.Run, &j.Meta, j.Kind.Role(), due),
			storageFault(v, storagesNeededBy(v, j)),
		)
		isAwaited := j.Kind == fsm.CopyJob && (j.Merge || j.Deleted || j.Repair) // by backups, or by a repair
		if isAwaited && !storageUsable(v, j.Storage) {
			reason = fmt.Sprintf("storage %s is not available", v.NodeName(j.Storage))
		}

		if reason != "" {
			cmds = append(cmds, &command.InterruptJob{
				ID:      j.ID,
				Attempt: j.Attempt,
				Reason:  reason,
			})
		}
	}

	for _, b := range v.Backups.Walk("until", false, nil) {
		if !due(b.StartDeadline.Add(1).Time()) {
			break
		}

		cmds = append(cmds, &command.StopBackup{
			ID:      b.ID,
			Attempt: b.Attempt,
			Reason:  windowError(b),
		})
	}

	return cmds, next
}

// windowError returns the error of a backup whose window has passed.
func windowError(b *fsm.Backup) string {
	window := fmt.Sprintf("the window of its schedule ended at %s", b.StartDeadline)
	if b.Attempt == 0 {
		return "not started: " + window
	}
	return fmt.Sprintf("not tried again: %s; attempt %d: %s", window, b.Attempt, b.Error)
}

// attemptFailure returns why an attempt must be interrupted, or "" if it may continue.
func attemptFailure(v *fsm.View, r *fsm.Run, m *table.Meta, role string, due func(time.Time) bool) string {
	if reason := nodeUnavailable(v, r.Node, role); reason != "" {
		return reason
	}

	switch {
	case r.Cancel && due(m.UpdatedAt.Add(cancelGrace).Time()):
		return fmt.Sprintf("the node did not stop it within %s", cancelGrace)
	case r.Status == fsm.Assigned && !r.Cancel && due(m.UpdatedAt.Add(startGrace).Time()):
		return fmt.Sprintf("the node did not start it within %s", startGrace)
	}

	return ""
}

// nodeUnavailable returns why a node cannot work on a run, or "" if it can.
func nodeUnavailable(v *fsm.View, id, role string) string {
	n, ok := v.Nodes.Get(id)
	switch {
	case !ok:
		return fmt.Sprintf("node %s was removed from the grid", fsm.NameOf(v.Tombstones, v.Nodes, id))
	case n.Status == fsm.Offline:
		return fmt.Sprintf("node %s is offline", n.Name)
	case n.Status == fsm.Left:
		return fmt.Sprintf("node %s has left the grid", n.Name)
	case n.Sick:
		return fmt.Sprintf("node %s can't work: %s", n.Name, n.Reason)
	case n.Mode == fsm.Maintenance:
		return fmt.Sprintf("node %s is in maintenance", n.Name)
	case !n.CanActAs(role):
		return fmt.Sprintf("node %s no longer has the role %s", n.Name, role)
	}

	return ""
}

// storageFault returns why a run cannot write to its storages any more, or "" if it can. A
// storage that is only offline may come back in a moment. A removed or sick storage needs a
// copy to take over, which is impossible while a run still writes to it.
func storageFault(v *fsm.View, storages []string) string {
	for _, id := range storages {
		switch n, ok := v.Nodes.Get(id); {
		case !ok:
			return fmt.Sprintf("storage %s was removed from the grid", fsm.NameOf(v.Tombstones, v.Nodes, id))
		case n.Sick:
			return fmt.Sprintf("storage %s can't work: %s", n.Name, n.Reason)
		}
	}

	return ""
}

// storagesNeededBy returns the primary storages that can't be replaced while a job of another node runs. A job that
// only reads may go on if it has begun after their removal.
func storagesNeededBy(v *fsm.View, j *fsm.Job) []string {
	r, ok := v.Repositories.Get(j.Repository)
	if !ok || len(r.Storages) == 0 || !changesPrimary(j.Kind) && !j.Kind.NeedsLease() {
		return nil
	}

	return slices.DeleteFunc(append(volumePrimaries(v, r.ID), r.Primary()), func(id string) bool {
		removal, _ := v.Tombstones.Get(v.Nodes.Name() + "/" + id)
		return !changesPrimary(j.Kind) && fsm.ValueOf(removal).UpdatedAt < j.AssignedAt
	})
}
