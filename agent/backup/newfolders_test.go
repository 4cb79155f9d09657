package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// confinedRestores backs up a folder, and returns a function that restores it for a user without data:write. Each
// call has a role of its own, as after a restart of the agent.
func confinedRestores(t *testing.T, dir string) func(job string, to fsm.Restore) (fsm.Outcome, error) {
	t.Helper()
	r, records := newTestEnv(t), filepath.Join(t.TempDir(), "restores")
	stored, err := r.role.Do(t.Context(), r.backupOf("b1", dir), func(fsm.Progress) {})
	noError(t, err)

	return func(job string, to fsm.Restore) (fsm.Outcome, error) {
		role := backup.New(backup.Config{
			Engine:         r.real,
			Identity:       r.Holder("n1"),
			Log:            hclog.NewNullLogger(),
			RestoreFolders: []string{os.TempDir()},
			RestoreRecords: records,
		})

		to.Confined, to.Overwrite = true, fsm.Always
		o := r.order(fsm.RestoreOrder, job)
		o.Snapshot, o.Restore = stored.Snapshot, &to

		return role.Do(t.Context(), o, func(fsm.Progress) {})
	}
}

func TestConfinedRestoreNeedsANewOrEmptyTarget(t *testing.T) {
	restore, home := confinedRestores(t, tree(t)), t.TempDir()
	noError(t, errors.Join(
		os.Mkdir(home+"/bob", 0o700),
		os.Mkdir(home+"/empty", 0o700),
		os.WriteFile(home+"/bob/a", []byte("Bob's"), 0o600),
		os.Symlink("bob", home+"/link"),
	))

	wantRefusal := func(job string, to fsm.Restore) {
		t.Helper()
		_, err := restore(job, to)
		if !errors.Is(err, backup.ErrTarget) || !strings.Contains(err.Error(), "is not empty") {
			t.Errorf("%s to %+v: got %v, want a refusal of the used folder", job, to, err)
		}
	}

	for _, dir := range []string{"/bob", "/bob/", "/link"} {
		wantRefusal("j1", fsm.Restore{Target: home + dir})
		wantRefusal("j1", fsm.Restore{Target: home + dir, DryRun: true})
	}

	var to fsm.Restore
	for _, to.Target = range []string{home + "/empty", home + "/new/folder"} {
		for _, attempt := range []string{"first", "second"} {
			out, err := restore("j2", to)
			noError(t, err)
			wantEqual(t, attempt+" attempt: warnings", len(out.Warnings), 0)
			noError(t, os.Remove(to.Target+"/a"))
		}
	}

	wantRefusal("j3", to)

	noError(t, errors.Join(os.Rename(to.Target, home+"/aside"), os.Rename(home+"/bob", to.Target)))
	wantRefusal("j2", to)

	got, err := os.ReadFile(to.Target + "/a")
	noError(t, err)
	wantEqual(t, "the other user's file", string(got), "Bob's")
}

func TestConfinedRestoreGivesPrivilegesOnlyAtTheOrigin(t *testing.T) {
	const setID = os.ModeSetuid | os.ModeSetgid

	dir := tree(t)
	netRaw := append([]byte{1, 0, 0, 2, 0, 0x20}, make([]byte, 14)...)
	err := errors.Join(
		unix.Mknod(dir+"/device", unix.S_IFCHR|0o666, int(unix.Mkdev(1, 3))),
		unix.Setxattr(dir+"/b/c", "security.capability", netRaw, 0),
	)
	if err != nil {
		t.Skip("SKIPPED: can't create devices and capabilities here: ", err)
	}

	noError(t, errors.Join(os.Chmod(dir+"/a", setID|0o755), unix.Mkfifo(dir+"/pipe", 0o600)))
	restore, target := confinedRestores(t, dir), t.TempDir()+"/new"
	noError(t, os.RemoveAll(dir))

	for place, to := range map[string]fsm.Restore{dir: {Origin: true}, target: {Target: target}} {
		out, err := restore("j1", to)
		noError(t, err)

		program, err := os.Stat(place + "/a")
		noError(t, err)
		_, errDevice := os.Stat(place + "/device")
		_, errPipe := os.Stat(place + "/pipe")
		_, errCapabilities := unix.Getxattr(place+"/b/c", "security.capability", nil)
		warnings := strings.Join(out.Warnings, "\n")

		noError(t, errPipe)
		wantEqual(t, place+": has set-ID bits", program.Mode()&setID != 0, to.Origin)
		wantEqual(t, place+": has the device", errDevice == nil, to.Origin)
		wantEqual(t, place+": has capabilities", errCapabilities == nil, to.Origin)
		wantEqual(t, place+": warns of the bits", strings.Contains(warnings, "set-user-ID"), !to.Origin)
		wantEqual(t, place+": warns of the device", strings.Contains(warnings, "devices, which need"), !to.Origin)
	}
}
