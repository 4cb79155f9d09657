package plan

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// backupSearches creates the verifications that adopt the backups that an older state lacks. It lasts for one pass.
type backupSearches struct {
	v       *fsm.View
	created int
}

// next returns the search of a repository, nil if none is due.
func (s *backupSearches) next(m *maintainPass, r *fsm.Repository) *command.CreateJob {
	id, since := s.v.BackupSearch(r, table.At(m.now))
	if id == "" {
		return nil
	}

	isBusy := hasOpenVerificationOn(s.v, r, "") || r.Repair.IsRunning()
	isReady := r.Parent == "" && s.v.RefillFrom(r, r.Primary()) == "" && !primaryLacksData(s.v, r)
	if s.v.Jobs.Has(id) || isBusy || !isReady {
		return nil
	}

	period := proofPeriod(s.v) // the short proofs come first
	_, due := m.dueJob(fsm.VerifyJob, r.ID, period, since.Add(period))
	if !due || !s.hasRoom() {
		return nil
	}

	s.created++
	return &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Repository: r.ID}
}

// hasRoom allows one search for each backup manager. After a disaster, restores need the other slots.
func (s *backupSearches) hasRoom() bool {
	room := -s.created
	for n := range s.v.Nodes.By("role", fsm.RoleBackupManager) {
		if n.Ready(fsm.RoleBackupManager) {
			room++
		}
	}

	for _, j := range s.v.Jobs.Walk("open", false, nil) {
		if j.Kind == fsm.VerifyJob && j.Backup == "" {
			room--
		}
	}

	return room > 0
}

// primaryLacksData reports whether another copy of some volume may have backups that its primary has yet to fetch.
func primaryLacksData(v *fsm.View, r *fsm.Repository) bool {
	return len(v.UnmergedCopies(fsm.AllVolumes(v.Tables, r)...)) > 0
}
