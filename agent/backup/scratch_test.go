package backup_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/folders"
)

func createFiles(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		noError(t, os.MkdirAll(filepath.Dir(dir+"/"+name), 0o700))
		noError(t, os.WriteFile(dir+"/"+name, nil, 0o600))
	}
}

func TestStartRemovesOnlyWhatDrillsHaveMade(t *testing.T) {
	for _, kind := range []string{"folder", "link", "mount", "setting"} {
		t.Run(kind, func(t *testing.T) {
			data, disk := t.TempDir(), t.TempDir()
			createFiles(t, data, "lock", "endpoints.json", "identity/node.json")

			scratch := data + "/scratch"
			switch kind {
			case "setting":
				scratch = disk
			case "link":
				noError(t, os.Symlink(disk, scratch))
			case "mount":
				noError(t, os.Mkdir(scratch, 0o700))
				if err := unix.Mount(disk, scratch, "", unix.MS_BIND, ""); err != nil {
					t.Skipf("can't mount: %v", err)
				}
				t.Cleanup(func() { noError(t, unix.Unmount(scratch, 0)) })
			}

			stays := map[string]bool{
				"photos/a": true, "drill-7": true, "drill-plans/a": true, "bcm-drill-n2-1/0/a": true,
				"bcm-drill-n1-1/0/a": false, "drill-1/sandbox/checks/check-qemu": false,
				"drill-2024/1/a": kind != "folder",
			}
			for name := range stays {
				createFiles(t, scratch, name)
			}

			node := newTestEnv(t).Holder("n1")
			backup.New(backup.Config{Identity: node, Scratch: scratch, Log: hclog.NewNullLogger()})
			for name, want := range stays {
				if !want {
					name, _, _ = strings.Cut(name, "/")
				}

				_, err := os.Stat(scratch + "/" + name)
				wantEqual(t, name+" exists", err == nil, want)
			}
		})
	}
}

func TestBackupsLeaveOutRunningDrills(t *testing.T) {
	d, leftOut := newDrillEnv(t, 1), false
	d.engine.lie = func(string) bool {
		dirs, _ := filepath.Glob(d.scratch + "/*")
		leftOut = len(dirs) == 1 && folders.IsOwnData(unix.AT_FDCWD, dirs[0])
		return false
	}

	_, err := d.do(t)
	noError(t, err)
	wantEqual(t, "the drill's folder counts as the node's data", leftOut, true)
}
