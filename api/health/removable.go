package health

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/advice"
)

// maxDiskAge is how long all removable disks may go without an update. It allows a weekly swap with some days of delay.
const maxDiskAge = 10 * fsm.Day

// RemovableDisk describes the disk of a removable storage.
type RemovableDisk struct {
	// One of away, updating, needed (the grid may have to read it), released (it can be unmounted) and unusable
	State string `json:"state"`

	// What an update waits for, why the grid needs the disk, or why it is unusable
	Reason string `json:"reason,omitempty"`

	// End of the last complete update; null if there was none
	UpdatedAt *time.Time `json:"updated_at"`

	// Why the last update was incomplete; absent if it was complete
	Error string `json:"error,omitempty"`

	// ID of the newest backup on the disk, which the grid may have deleted since
	NewestBackup string `json:"newest_backup,omitempty"`

	// When that backup ended; null if the disk has none
	NewestBackupAt *time.Time `json:"newest_backup_at"`

	// Whether the disk has a copy of the cluster's state, without which it can't recover the grid
	HasState bool `json:"has_state"`
}

// ShowRemovableDisk describes a node's removable disk, nil if it has none. It leaves out the names of repositories,
// which an access list may hide.
func ShowRemovableDisk(v *fsm.View, n *fsm.Node, now time.Time) *RemovableDisk {
	if !n.IsRemovable() {
		return nil
	}

	d := &n.Removable
	state, reason := diskState(v, n, table.At(now))

	return &RemovableDisk{
		State:          state,
		Reason:         reason,
		UpdatedAt:      model.TimeOrNil(d.UpdatedAt),
		Error:          d.WhyIncomplete(),
		NewestBackup:   d.Newest.ID,
		NewestBackupAt: model.TimeOrNil(d.Newest.FinishedAt),
		HasState:       d.HasState,
	}
}

func diskState(v *fsm.View, n *fsm.Node, now table.Time) (state, reason string) {
	d := &n.Removable
	awaitsTurn := d.Turn.Mount != d.Mount && n.Mode == fsm.Active

	switch {
	case n.Up() && d.Problem != "":
		return "unusable", d.Problem
	case !n.Up() || d.Mount == 0:
		return "away", ""
	case d.Turn.AwaitsState():
		return "updating", "the state is being copied"
	case d.Turn.IsRunning() && n.Serves():
		return "updating", v.ProgressOfTurn(n, now).Wait
	case d.Turn.IsRunning() || awaitsTurn:
		return "updating", "the disk is being opened"
	case d.Wanted != 0 || d.IsOpen:
		if why := v.WhyDiskNeeded(n); why != "" {
			return "needed", why
		}
		return "updating", "the disk is being released"
	}

	return "released", ""
}

// checkRemovableDisk reports a disk that can't be used, or that its last turn has left incomplete. Neither its absence
// nor that of its node is a problem, and it is expected to fill up.
func (a *collector) checkRemovableDisk(n *fsm.Node, node model.Object) {
	d := &n.Removable
	p := problem{
		severity: warning,
		kind:     alerttype.CopyFailed,
		impact:   ImpactAtRisk,
		object:   node,
		harm:     "The removable disk " + n.Name + " is not up to date",
		nextStep: "Fix the cause. Then unmount the disk, and mount it again",
		command:  "bcm storage show " + advice.Quote(n.Name),
	}

	switch volume, isKnown := a.View.Repositories.Get(d.Failure.Volume); {
	case n.Up() && d.Problem != "":
		p.cause = "It can't be used: " + d.Problem
	case d.Failure.Error == "":
		return
	case d.Failure.Volume == "":
		p.cause = "It lacks the cluster's state: " + d.Failure.Error
	case isKnown && a.Sees(volume):
		p.cause = "It lacks data of repository " + volume.Name + ": " + d.Failure.Error
	default:
		p.cause = "It lacks data of a repository: " + d.Failure.Error
	}

	a.add(p)
}

// checkRemovableDisks raises one alert for all removable disks, because any of them will do.
func (a *collector) checkRemovableDisks(cluster model.Object) {
	var updatedAt, firstAddedAt table.Time
	for n := range a.View.RemovableDisks() {
		updatedAt = max(updatedAt, n.Removable.UpdatedAt)
		firstAddedAt = min(cmp.Or(firstAddedAt, n.CreatedAt), n.CreatedAt)
	}

	since := cmp.Or(updatedAt, firstAddedAt)
	if since == 0 || a.Now.Sub(since.Time()) < maxDiskAge {
		return
	}

	cause := "No removable disk has been updated since " + a.formatTime(since)
	if updatedAt == 0 {
		cause = "No removable disk has ever been updated"
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.RemovableOverdue,
		impact:   ImpactAtRisk,
		object:   cluster,
		since:    since,
		harm:     "The backups on the removable disks are more than ten days old",
		cause:    cause,
		nextStep: "Mount one of them. If it stays away, check that its storage is online",
		command:  "bcm storage list",
	})
}

// adviseRemovableDisk names the removable disk with the newest backups, if restores wait for an offline storage.
func (a *collector) adviseRemovableDisk(p *problem, offline *fsm.Node) {
	var best *fsm.Node
	for n := range a.View.RemovableDisks() {
		if n.Removable.Newest.FinishedAt > fsm.ValueOf(best).Removable.Newest.FinishedAt {
			best = n
		}
	}

	if best != nil && best.Removable.Mount == 0 && len(a.View.RepositoriesOnlyOn(offline)) > 0 {
		p.nextStep = "To restore without it, mount " + a.describeDisk(best) + ". " + p.nextStep
	}
}

// adviseDiskAfterLoss names the removable disk that may have the most of a repository's lost backups.
func (a *collector) adviseDiskAfterLoss(p *problem, r *fsm.Repository, backups string) {
	v := a.View
	candidates := slices.DeleteFunc(v.RemovableReplicas(r), func(c fsm.Replica) bool {
		return !v.MayHaveLostData(r, c.Usage)
	})
	if len(candidates) == 0 {
		return
	}

	best := slices.MaxFunc(candidates, func(a, b fsm.Replica) int {
		return cmp.Compare(a.Usage.HeldUntil, b.Usage.HeldUntil)
	})
	n, _ := v.Nodes.Get(best.Storage)

	p.harm = "No fixed storage has " + backups + " any more"
	p.nextStep = "Keep the backups, and mount " + a.describeDisk(n) + ". The backups that it has then come back"
	if len(r.Storages) == 0 {
		p.nextStep += ", as soon as you have added a fixed storage"
	}
}

func (a *collector) describeDisk(n *fsm.Node) string {
	text := "the removable disk " + n.Name
	if newest := n.Removable.Newest.FinishedAt; newest != 0 {
		text += ", whose newest backup is of " + a.formatTime(newest)
	}

	return text
}
