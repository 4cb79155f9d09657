package health_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

type diskEnv struct {
	*resttest.Env
	t *testing.T
}

func newDiskEnv(t *testing.T) diskEnv { return withDisks(t, resttest.Populated(t)) }

func withDisks(t *testing.T, base *resttest.Env) diskEnv {
	env := diskEnv{base, t}
	for _, name := range []string{"usb-a", "usb-b"} {
		env.Admit(t, name, name, fsm.RoleStorage)
		env.report(name, fsm.DiskReport{})
	}

	return env
}

func (env diskEnv) report(storage string, disk fsm.DiskReport) {
	disk.IsRemovable = true
	env.Must(env.t, "node:"+storage, &command.ReportNode{ID: storage, Understands: fsm.Version, Disk: disk})
}

// turn mounts a disk, updates it, and takes it away.
func (env diskEnv) turn(storage string, failure fsm.TurnFailure) {
	const mount = 1

	env.report(storage, fsm.DiskReport{Mount: mount})
	env.Must(env.t, "plan:turns", &command.BeginTurn{Storage: storage, Mount: mount})
	env.Must(env.t, "plan:turns", &command.FinishTurnCopies{
		Storage: storage,
		Mount:   mount,
		Failure: failure,
		Newest:  fsm.NewestBackup{ID: "b1", FinishedAt: env.Current().At},
	})
	env.Must(env.t, "system:state", &command.EndTurn{Storage: storage, Mount: mount})
	env.report(storage, fsm.DiskReport{})
}

func (env diskEnv) wantAlerts(text string, count int) {
	env.t.Helper()
	if got := env.Ask(env.t, "GET", "/v1/alerts", "").Body.String(); strings.Count(got, text) != count {
		env.t.Errorf("got %s, want %q %d times", got, text, count)
	}
}

func removableScenes() []scene {
	return []scene{
		{"no removable disk comes", []string{"removable_overdue"}, func(t *testing.T, env *resttest.Env) {
			withDisks(t, env).turn("usb-a", fsm.TurnFailure{})
			env.Tick(11 * fsm.Day)
		}},
		{"a removable disk is too small", []string{"copy_failed"}, func(t *testing.T, env *resttest.Env) {
			withDisks(t, env).turn("usb-a", fsm.TurnFailure{Volume: "r1", Error: "the disk is too small"})
		}},
	}
}

func TestOneAlertWhenNoRemovableDiskIsUpdated(t *testing.T) {
	const overdue = `"removable_overdue"`

	env := newDiskEnv(t)
	for _, disk := range []string{"usb-a", "usb-b"} {
		env.Tick(9 * fsm.Day)
		env.wantAlerts(overdue, 0)

		env.Tick(fsm.Day)
		env.wantAlerts(overdue, 1)
		env.turn(disk, fsm.TurnFailure{})
	}
}

func TestFailedTurnRaisesAnAlertUntilAGoodOne(t *testing.T) {
	const failed = `"copy_failed"`

	env := newDiskEnv(t)
	env.turn("usb-a", fsm.TurnFailure{Volume: "r1", Error: "the disk is too small"})
	env.turn("usb-b", fsm.TurnFailure{})
	env.wantAlerts(failed, 1)

	env.turn("usb-a", fsm.TurnFailure{})
	env.wantAlerts(failed, 0)

	env.report("usb-a", fsm.DiskReport{Mount: 2, Problem: "read-only file system"})
	env.wantAlerts(failed, 1)
}

func TestOfflineStorageNamesTheNewestRemovableDisk(t *testing.T) {
	env := newDiskEnv(t)
	env.turn("usb-a", fsm.TurnFailure{})
	env.Tick(fsm.Day)
	env.turn("usb-b", fsm.TurnFailure{})
	env.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline})

	got := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
	if !strings.Contains(got, "mount the removable disk usb-b") {
		t.Errorf("got %s, want the advice to mount usb-b", got)
	}
}
