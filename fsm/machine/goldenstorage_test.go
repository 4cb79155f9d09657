package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// The tests of volumes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("volumes", func(l *fsmtest.Env) {
		for n := range l.View().Nodes.By("role", fsm.RoleBackupManager) {
			reportVersion(l, n)
		}

		l.Join("shelf-1", fsm.RoleStorage)
		l.Join("shelf-2", fsm.RoleStorage)
		l.Join("filler", fsm.RoleBackupManager)

		repository := fsm.NewRepository{ID: "r-wide", Password: []byte("sealed")}
		l.MustApply("user:root",
			&command.CreateClient{ID: "wide", Name: "wide", Repository: repository},
			&command.CreateBackup{ID: "wide-1", Client: "wide", Source: &fsm.Source{Paths: []string{"/x"}}})

		l.MustApply("plan:assign", &command.PutAssignment{Client: "wide", Storages: []string{"shelf-1"}})
		l.MustApply("plan:place", &command.AssignBackup{
			ID:       "wide-1",
			From:     fsm.Queued,
			Node:     "filler",
			Storages: []string{"shelf-1"},
		})

		l.MustApply("node:filler", &command.RequestVolume{Backup: "wide-1", Full: "r-wide"})
		l.MustApply("plan:volumes", &command.ExtendRepository{ID: "r-wide", Storages: []string{"shelf-2"}})
		l.MustApply("node:filler", &command.FinishBackup{
			ID:      "wide-1",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "wide-1"},
		})

		volume, _ := l.View().Repositories.Find("wide.vol2")
		l.MustApply("plan:volumes", &command.PlaceVolume{
			ID:         volume.ID,
			From:       volume.Index,
			Storages:   []string{"shelf-2", "shelf-1"},
			RefillFrom: "shelf-1",
		})

		l.MustApply("user:root",
			&command.UpdateRepository{ID: "r-wide", NoAutoExtend: new(true)},
			&command.ChangeSettings{Maintenance: fsm.MaintenanceChange{NoAutoExtend: new(true)}})
	})
}

// reportVersion lets a node report that it runs this program.
func reportVersion(l *fsmtest.Env, n *fsm.Node) {
	l.MustApply("node:"+n.ID, &command.ReportNode{
		ID:          n.ID,
		Addresses:   n.Addresses,
		Understands: fsm.Version,
		Capacity:    n.Capacity,
	})
}

func init() {
	addGoldenStep("unknown repositories", func(l *fsmtest.Env) {
		l.Join("s-found", "backup-storage")
		l.ReportData("s-found", 100, "found", "found-v7", "alien")
		l.Describe("found", "found")
		l.MustApply("system:adopt",
			&command.DescribeRepository{ID: "alien", Obstacle: fsm.ForeignRepository},
			&command.AdoptRepository{ID: "found"})
		l.MustApply("user:root", &command.RemoveRepository{ID: "alien"})
		l.MustApply("node:s-found", &command.ReportRewind{Seen: l.View().Witness()})
	})
}

func init() {
	addGoldenStep("losses", func(l *fsmtest.Env) {
		if l.View().Version() < fsm.LossSince {
			return
		}

		l.Join("diskless", fsm.RoleStorage)
		l.MustApply("node:diskless", &command.LeaveNode{
			ID:          "diskless",
			MissingDisk: fsm.MissingDisk{Dir: "/srv/bcm", ConfirmFile: "/var/lib/bcm/confirm-new-disk"},
		})
	})
}

func init() {
	addGoldenStep("old copies", func(l *fsmtest.Env) {
		l.StoreMover()
		l.Move("from", "to")
		l.MustApply("user:root", &command.ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}})

		if !l.Deletes("from") {
			l.T.Fatal("the old copy stays, want it deleted")
		}

		l.ReportUsage("from", fsm.UsageReport{})
	})
}

func init() {
	addGoldenStep("buckets", func(l *fsmtest.Env) {
		l.FillBucket()
		l.MustApply("user:op", &command.AcknowledgeTampering{ID: "store"}, &command.CreateJob{
			ID:         "full-scrub",
			Kind:       fsm.ScrubJob,
			Repository: "r-cloud",
			Node:       "k1",
			Full:       true,
		})

		l.MustApply("user:root", &command.RemoveNode{ID: "k1", Force: true})
		l.JoinBucket("k2")
		l.MustApply("plan:elect", l.Election("k2"))
		l.MustApply("user:root", &command.RemoveNode{ID: "k2", Force: true}, &command.RemoveBucket{ID: "store"})
	})
}
