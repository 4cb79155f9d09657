package backup

import (
	"cmp"
	"fmt"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/advice"
)

// maxNamedOutOfReach is how many of the backups that wait for a storage an error lists.
const maxNamedOutOfReach = 5

// checkReach returns an error with the choices if the newest listed backup is not the newest one that can be read
// now. The command never takes an older backup by itself, because a script would not notice that. If no backup can
// be read, the restore waits for its storage.
func (s *restoreSearch) checkReach(name string, newest client.Backup) error {
	var stored newestSnapshot
	if format.Value(newest.NewerUnknown) {
		stored = s.findNewestSnapshot(newest)

		// The listing may have waited until the recovered grid noticed that a storage is gone.
		var err error
		if newest, err = s.getBackup(newest.Id); err != nil {
			return err
		}
	}

	if newest.AwaitedStorage != nil {
		if err := s.offerReadable(name, newest, stored); err != nil {
			return err
		}
	}

	return s.checkNoneUnlisted(name, newest, stored)
}

// offerReadable returns an error with the choices if anything can be read in place of a backup that is out of reach.
func (s *restoreSearch) offerReadable(name string, newest client.Backup, stored newestSnapshot) error {
	ofTask := client.ListBackupsParams{Task: &[]string{newest.Task}, Readable: &[]string{"true"}}
	readable, found, err := s.newest(ofTask)
	if !isAnswer(err) {
		return err
	}

	hasReturned := readable.Id == newest.Id
	if hasReturned || !found && stored.Snapshot == nil {
		return nil
	}

	ofTask.Readable = &[]string{"false"}
	waiting, err := s.list(ofTask, maxNamedOutOfReach)
	if err != nil {
		return err
	}

	text := fmt.Sprintf("the newest backup is only on %s, which is not available. In place of %s, give one of these:",
		format.Line(*newest.AwaitedStorage), name)
	if found {
		text += "\n  " + s.describe(readable) + ", the newest that can be read now"
	}

	for _, b := range waiting {
		if startTime(b).After(startTime(readable)) {
			text += "\n  " + s.describe(b) + ", waits for " + format.Line(format.Value(b.AwaitedStorage))
		}
	}

	if stored.isAfter(readable) {
		text += "\nAn available storage has more than the recovered grid knows. " +
			s.offerSnapshot(newest, stored.Snapshot)
	}

	return usage.Errorf("%s", text)
}

// checkNoneUnlisted returns an error if the repository has a newer backup that a recovered grid doesn't list yet.
func (s *restoreSearch) checkNoneUnlisted(name string, b client.Backup, stored newestSnapshot) error {
	offer := "See: bcm storage repository snapshots " + advice.Quote(b.Repository)
	if stored.isAfter(b) {
		offer = s.offerSnapshot(b, stored.Snapshot)
	} else if !stored.isUnknown {
		return nil
	}

	return usage.Errorf("the grid was recovered, and may not list the newest backup of %s yet. %s\n"+
		"The grid lists it after a verification (bcm job list), which waits until each storage of the repository "+
		"is back or removed (bcm alert list).\nFor the newest listed one, give this in place of %[1]s:\n  %[3]s",
		name, offer, s.describe(b))
}

// newestSnapshot is what the available storages have of a task, whatever the state lists.
type newestSnapshot struct {
	*client.Snapshot      // nil if there is none
	isUnknown        bool // the repository could not be listed
}

func (n newestSnapshot) isAfter(b client.Backup) bool {
	return n.Snapshot != nil && n.StartedAt.After(*cmp.Or(b.FinishedAt, &b.CreatedAt))
}

// findNewestSnapshot returns the newest snapshot of a backup's task that matches --at.
func (s *restoreSearch) findNewestSnapshot(b client.Backup) (newest newestSnapshot) {
	all, _, err := command.Decode[client.ListSnapshot](s.api.ListSnapshots(s.cmd.Context(), b.Repository, nil))
	newest.isUnknown = err != nil

	for _, other := range all.Items {
		isInTime := s.before.IsZero() || other.StartedAt.Before(s.before)
		isNewest := newest.Snapshot == nil || other.StartedAt.After(newest.StartedAt)
		if other.Task == b.Task && isInTime && isNewest {
			newest.Snapshot = &other
		}
	}

	return newest
}

func (s *restoreSearch) offerSnapshot(b client.Backup, snapshot *client.Snapshot) string {
	return fmt.Sprintf("To restore the one of %s now:\n  bcm storage repository restore %s %s --node NODE --target DIR",
		s.formatTime(snapshot.StartedAt), advice.Quote(b.Repository), format.Line(snapshot.Id))
}
