package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// The tests of volumes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("volumes", func(env *fsmtest.Env) {
		env.Join("shelf-1", fsm.RoleStorage)
		env.Join("shelf-2", fsm.RoleStorage)
		env.Join("filler", fsm.RoleBackupManager)

		repository := fsm.NewRepository{ID: "r-wide", Password: []byte("sealed")}
		env.MustApply("user:root",
			&command.CreateClient{ID: "wide", Name: "wide", Repository: repository},
			&command.CreateBackup{ID: "wide-1", Client: "wide", Source: &fsm.Source{Paths: []string{"/x"}}})

		env.MustApply("plan:assign", &command.PutAssignment{Client: "wide", Storages: []string{"shelf-1"}})
		env.MustApply("plan:place", &command.AssignBackup{
			ID:       "wide-1",
			From:     fsm.Queued,
			Node:     "filler",
			Storages: []string{"shelf-1"},
		})

		env.MustApply("node:filler", &command.RequestVolume{Backup: "wide-1", Full: "r-wide"})
		env.MustApply("plan:volumes", &command.ExtendRepository{ID: "r-wide", Storages: []string{"shelf-2"}})
		env.MustApply("node:filler", &command.FinishBackup{
			ID:      "wide-1",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "wide-1"},
		})

		volume, _ := env.View().Repositories.Find("wide.vol2")
		env.MustApply("plan:volumes", &command.PlaceVolume{
			ID:         volume.ID,
			From:       volume.Index,
			Storages:   []string{"shelf-2", "shelf-1"},
			RefillFrom: "shelf-1",
		})

		env.MustApply("user:root",
			&command.UpdateRepository{ID: "r-wide", NoAutoExtend: new(true)},
			&command.ChangeSettings{Maintenance: fsm.MaintenanceChange{NoAutoExtend: new(true)}})
	})
}

func init() {
	addGoldenStep("unknown repositories", func(env *fsmtest.Env) {
		env.Join("s-found", "backup-storage")
		env.ReportData("s-found", 100, "found", "found-v7", "alien")
		env.Describe("found", "found")
		env.MustApply("system:adopt",
			&command.DescribeRepository{ID: "alien", Obstacle: fsm.ForeignRepository},
			&command.AdoptRepository{ID: "found"})
		env.MustApply("user:root", &command.RemoveRepository{ID: "alien"})
		env.MustApply("node:s-found", &command.ReportRewind{Seen: env.View().Witness()})
	})
}

func init() {
	addGoldenStep("losses", func(env *fsmtest.Env) {
		env.Join("diskless", fsm.RoleStorage)
		env.MustApply("node:diskless", &command.LeaveNode{
			ID:          "diskless",
			MissingDisk: fsm.MissingDisk{Dir: "/srv/bcm", ConfirmFile: "/var/lib/bcm/confirm-new-disk"},
		})
	})
}

func init() {
	addGoldenStep("old copies", func(env *fsmtest.Env) {
		env.StoreMover()
		env.Move("from", "to")
		env.MustApply("user:root", &command.ReclaimCopies{Storage: "from", Repositories: []string{"r-mover"}})

		if !env.Deletes("from") {
			env.T.Fatal("the old copy stays, want it deleted")
		}

		env.ReportUsage("from", fsm.UsageReport{})
		env.ReportUsage("spare", fsm.UsageReport{Blobs: 4})
		env.Merge("spare", "to")

		env.AddCopy("to", "spare", fsm.CopyReport{Comparison: fsm.Comparison{Source: 1, Result: 2, Pruned: 3}})
		env.MustApply("user:root", &command.RepairRepository{Repository: "r-mover", ID: "repair"})
		env.MustApply("plan:repair", &command.ContinueRepair{Repository: "r-mover", ID: "repair"})
	})
}

func init() {
	addGoldenStep("buckets", func(env *fsmtest.Env) {
		env.FillBucket()
		env.MustApply("user:op", &command.AcknowledgeTampering{ID: "store"}, &command.CreateJob{
			ID:         "full-scrub",
			Kind:       fsm.ScrubJob,
			Repository: "r-cloud",
			Node:       "k1",
			Full:       true,
		})

		env.MustApply("user:root", &command.RemoveNode{ID: "k1", Force: true})
		env.JoinBucket("k2")
		env.MustApply("plan:elect", env.Election("k2"))
		env.MustApply("user:root", &command.RemoveNode{ID: "k2", Force: true}, &command.RemoveBucket{ID: "store"})
	})
}
