package machine

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

// The tests of volumes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("volumes", func(l *testEnv) {
		for n := range l.view().Nodes.By("role", grid.RoleBackupManager) {
			l.reportVersion(n)
		}

		l.join("shelf-1", grid.RoleStorage)
		l.join("shelf-2", grid.RoleStorage)
		l.join("filler", grid.RoleBackupManager)

		repository := catalog.NewRepository{ID: "r-wide", Password: []byte("sealed")}
		l.mustApply("user:root",
			&catalogcmd.CreateClient{ID: "wide", Name: "wide", Repository: repository},
			&catalogcmd.CreateBackup{ID: "wide-1", Client: "wide", Source: &fsm.Source{Paths: []string{"/x"}}})

		l.mustApply("plan:assign", &catalogcmd.PutAssignment{Client: "wide", Storages: []string{"shelf-1"}})
		l.mustApply("plan:place", &catalogcmd.AssignBackup{
			ID:       "wide-1",
			From:     fsm.Queued,
			Node:     "filler",
			Storages: []string{"shelf-1"},
		})

		l.mustApply("node:filler", &catalogcmd.RequestVolume{Backup: "wide-1", Full: "r-wide"})
		l.mustApply("plan:volumes", &catalogcmd.ExtendRepository{ID: "r-wide", Storages: []string{"shelf-2"}})
		l.mustApply("node:filler", &catalogcmd.FinishBackup{
			ID:      "wide-1",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "wide-1"},
		})

		volume, _ := l.view().Repositories.Find("wide.vol2")
		l.mustApply("plan:volumes", &catalogcmd.PlaceVolume{
			ID:         volume.ID,
			From:       volume.Index,
			Storages:   []string{"shelf-2", "shelf-1"},
			RefillFrom: "shelf-1",
		})

		l.mustApply("user:root",
			&catalogcmd.UpdateRepository{ID: "r-wide", NoAutoExtend: new(true)},
			&clustercmd.ChangeSettings{Maintenance: fsm.MaintenanceChange{NoAutoExtend: new(true)}})
	})
}

// reportVersion lets a node report that it runs this program.
func (l *testEnv) reportVersion(n *grid.Node) {
	l.mustApply("node:"+n.ID, &gridcmd.ReportNode{
		ID:          n.ID,
		Addresses:   n.Addresses,
		Understands: fsm.Version,
		Capacity:    n.Capacity,
	})
}
