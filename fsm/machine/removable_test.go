package machine_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func init() { addGoldenStep("turn of a removable disk", goldenTurn) }

func goldenTurn(env *fsmtest.Env) {
	const mount = 7

	disk := fsm.DiskReport{IsRemovable: true, Mount: mount}
	env.Join("usb", fsm.RoleStorage)
	env.MustApply("node:usb", &command.ReportNode{ID: "usb", Understands: fsm.Version, Disk: disk})
	env.MustApply("plan:turns", &command.BeginTurn{Storage: "usb", Mount: mount})

	volume, _ := env.View().Repositories.Get("r-mover")
	env.MustApply("plan:turns", &command.CreateJob{
		ID:         "turn",
		Kind:       fsm.CopyJob,
		Repository: volume.ID,
		Storage:    volume.Primary(),
		Node:       "usb",
		IsTurn:     true,
	})
	env.MustApply("plan:place", &command.AssignJob{ID: "turn", From: fsm.Queued, Node: "usb"})
	env.MustApply("node:usb", &command.FinishJob{
		ID:      "turn",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3, Bytes: 30}},
	})

	env.MustApply("plan:turns", &command.FinishTurnCopies{
		Storage: "usb",
		Mount:   mount,
		Newest:  env.View().NewestBackupOn("usb"),
	})
	env.MustApply("system:state", &command.EndTurn{Storage: "usb", Mount: mount, HasState: true})
	env.MustApply("plan:turns", &command.HoldDisk{Storage: "usb", Mount: mount})
}

func TestRecoveryMakesItsRemovableDiskThePrimary(t *testing.T) {
	env := fsmtest.Populated(t)
	env.StoreMover()
	goldenTurn(env)
	env.BackUpMover("from")

	v, err := env.State.Recover(machine.Recovery{Manager: "m1", At: env.Now, Disk: "usb"})
	if err != nil {
		t.Fatal(err)
	}

	r, _ := v.Repositories.Get("r-mover")
	if !slices.Equal(r.Storages, []string{"usb", "from"}) || v.IsRemovable("usb") {
		t.Errorf("got the storages %v, want the disk as a fixed primary", r.Storages)
	}

	lost := v.DamagedBackups(r.ID)
	if len(lost) != 1 || lost[0].FinishedAt < v.UsageOf(r.ID, "usb").HeldUntil {
		t.Errorf("got the lost backups %v, want only the one after the turn", lost)
	}
	if got := v.StorageWithLostData(r); got != "from" {
		t.Errorf("got %q, want that the former primary is asked for that backup", got)
	}
}
