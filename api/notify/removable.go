package notify

import (
	"fmt"
	"time"

	"bcm/api/alerttype"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/advice"
)

// maxDiskNewsAge is how long after the release of a removable disk a message about it is still of use.
const maxDiskNewsAge = 3 * fsm.Day

// dueDiskReports returns the changes that tell receivers that a removable disk can be unplugged. They hear that once
// for each mount, if they would also hear that the disks are overdue.
func dueDiskReports(v *fsm.View, now time.Time) (changes []*command.QueueNotifications) {
	overdue := &Alert{Kind: string(alerttype.RemovableOverdue), Severity: fsm.SeverityWarning}

	for n := range v.RemovableDisks() {
		d := &n.Removable
		isReleased := d.ReleasedAt != 0 && !d.IsOpen && d.Wanted == 0
		if !isReleased || table.At(now).Sub(d.ReleasedAt) > maxDiskNewsAge {
			continue
		}

		for r := range v.Receivers.All() {
			id := fsm.DeriveID("released", n.ID, r.ID, fmt.Sprint(int64(d.ReleasedAt)))
			isNews := r.CreatedAt <= d.ReleasedAt && !v.Notifications.Has(id)
			wantsIt := r.Enabled && matchesRule(&r.Rule, overdue) && inActiveHours(&r.Rule, now)

			if isNews && wantsIt {
				changes = append(changes, queueCommand(fsm.NewNotification{
					ID:       id,
					Receiver: r.ID,
					Type:     fsm.ReportNotification,
					Report:   diskReport(n),
					IsOfDisk: true,
				}))
			}
		}
	}

	return changes
}

// diskReport returns a subject line and the text of the message about a released disk.
func diskReport(n *fsm.Node) string {
	d := &n.Removable
	subject := "bcm: removable disk " + n.Name + " is up to date and can be unplugged"
	text := "All repositories were copied to it, and the new data was read back from it.\n"

	if d.UpdatedAt < d.Turn.BeganAt || d.Turn.BeganAt == 0 {
		subject = "bcm: removable disk " + n.Name + " was not updated, but can be unplugged"
		text = "Its update is incomplete. It keeps the backups that it had.\n"
	}
	if why := d.WhyIncomplete(); why != "" {
		text += "The cause: " + why + ".\n"
	}
	if d.Newest.ID != "" {
		text += "Its newest backup is of " + d.Newest.FinishedAt.Time().UTC().Format(timeLayout) + ".\n"
	}
	if !d.HasState {
		text += "It has no copy of the cluster's state, so it can't recover the grid. " +
			"See: bcm operator state-copies show\n"
	}

	return subject + "\n\n" + text + "\nUnmount it before you unplug it. Details: bcm storage show " +
		advice.Quote(n.Name) + "\n"
}
