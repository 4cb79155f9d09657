package machine_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("history of mounts, checks and imports", func(env *fsmtest.Env) {
		repository := fsm.NewRepository{ID: "r-cl1", Password: []byte("sealed")}
		env.MustApply("user:root", &command.CreateClient{ID: "cl1", Name: "checked", Repository: repository})
		env.MustApply("user:root", &command.CreateTask{
			ID:     "checked",
			Name:   "checked",
			Client: "cl1",
			Source: fsm.Source{Paths: []string{"/home"}},
		}, &command.UpdateTask{ID: "checked", TaskOptionsChange: fsm.TaskOptionsChange{
			DrillCheck:   new("test -s diary"),
			DrillNode:    new("b1"),
			DrillTimeout: new(time.Hour),
		}})

		env.RunBackups("checked", fsm.Stats{Files: 20})
		env.MustApply("user:root", &command.CreateJob{ID: "check", Kind: fsm.DrillJob, Backup: "checkeda"},
			&command.RecordDownload{ID: "checkeda", Mount: "m1"},
			&command.RecordDownload{ID: "checkeda", Mount: "m2", Unmount: true},
			&command.CreateBackup{
				ID:      "import",
				Client:  "cl1",
				Source:  &fsm.Source{Paths: []string{"/home"}},
				TakenAt: env.Now.Add(-fsm.Day),
			})
	})
}

func TestMountKeepsItsBackupForALease(t *testing.T) {
	env := withDiary(t)
	env.RunBackups("diary", fsm.Stats{Files: 50})
	mount, remove := &command.RecordDownload{ID: "diarya", Mount: "m"}, &command.DeleteBackup{ID: "diarya", Job: "j"}

	for range 2 {
		env.MustApply("user:ru", mount)
		env.MustApply("user:root", &command.RecordDownload{ID: "diarya", Mount: "m", Unmount: true}) // not its own
		env.Now = env.Now.Add(fsm.MountLease - time.Minute)
		env.Expect("plan:retain", remove, fsm.Conflict, "is mounted by ru")
	}

	env.Now = env.Now.Add(time.Minute)
	env.Expect("plan:retain", remove, "", "")
	env.Expect("user:ru", mount, fsm.Conflict, "is deleted")
}

func init() {
	addGoldenStep("mounts that another user ends", func(env *fsmtest.Env) {
		env.MustApply("user:root", &command.RecordDownload{ID: "checkeda", Mount: "m3"},
			&command.RecordDownload{ID: "checkeda", EndAll: true})
	})
}

func TestEndedMountFreesAllItsBackups(t *testing.T) {
	env := withDiary(t)
	env.RunBackups("diary", fsm.Stats{Files: 50}, fsm.Stats{Files: 50}, fsm.Stats{Files: 50})
	env.MustApply("user:ru", &command.RecordDownload{ID: "diarya", Mount: "m"},
		&command.RecordDownload{ID: "diaryb", Mount: "m"}, &command.RecordDownload{ID: "diaryc", Mount: "other"})

	end := &command.RecordDownload{ID: "diarya", EndAll: true}
	env.Expect("user:ru", end, fsm.Denied, "backups:delete")
	env.MustApply("user:root", end)
	env.Expect("user:root", end, fsm.Conflict, "is not mounted")
	env.Expect("user:ru", &command.RecordDownload{ID: "diaryb", Mount: "m"}, fsm.Conflict, "root has ended this mount")

	env.MustApply("plan:retain", &command.DeleteBackup{ID: "diarya"}, &command.DeleteBackup{ID: "diaryb"})
	env.Expect("plan:retain", &command.DeleteBackup{ID: "diaryc"}, fsm.Conflict, "bcm backup unmount diaryc")
}
