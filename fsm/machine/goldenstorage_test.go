package machine

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// The tests of volumes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("volumes", func(l *testEnv) {
		for n := range l.view().Nodes.By("role", fsm.RoleBackupManager) {
			l.reportVersion(n)
		}

		l.join("shelf-1", fsm.RoleStorage)
		l.join("shelf-2", fsm.RoleStorage)
		l.join("filler", fsm.RoleBackupManager)

		repository := fsm.NewRepository{ID: "r-wide", Password: []byte("sealed")}
		l.mustApply("user:root",
			&command.CreateClient{ID: "wide", Name: "wide", Repository: repository},
			&command.CreateBackup{ID: "wide-1", Client: "wide", Source: &fsm.Source{Paths: []string{"/x"}}})

		l.mustApply("plan:assign", &command.PutAssignment{Client: "wide", Storages: []string{"shelf-1"}})
		l.mustApply("plan:place", &command.AssignBackup{
			ID:       "wide-1",
			From:     fsm.Queued,
			Node:     "filler",
			Storages: []string{"shelf-1"},
		})

		l.mustApply("node:filler", &command.RequestVolume{Backup: "wide-1", Full: "r-wide"})
		l.mustApply("plan:volumes", &command.ExtendRepository{ID: "r-wide", Storages: []string{"shelf-2"}})
		l.mustApply("node:filler", &command.FinishBackup{
			ID:      "wide-1",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "wide-1"},
		})

		volume, _ := l.view().Repositories.Find("wide.vol2")
		l.mustApply("plan:volumes", &command.PlaceVolume{
			ID:         volume.ID,
			From:       volume.Index,
			Storages:   []string{"shelf-2", "shelf-1"},
			RefillFrom: "shelf-1",
		})

		l.mustApply("user:root",
			&command.UpdateRepository{ID: "r-wide", NoAutoExtend: new(true)},
			&command.ChangeSettings{Maintenance: fsm.MaintenanceChange{NoAutoExtend: new(true)}})
	})
}

// reportVersion lets a node report that it runs this program.
func (l *testEnv) reportVersion(n *fsm.Node) {
	l.mustApply("node:"+n.ID, &command.ReportNode{
		ID:          n.ID,
		Addresses:   n.Addresses,
		Understands: fsm.Version,
		Capacity:    n.Capacity,
	})
}
