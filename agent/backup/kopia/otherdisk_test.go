package kopia

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
)

func TestAnotherDiskAtTheSamePlace(t *testing.T) {
	for _, c := range []struct{ first, second, below string }{
		{"ext4", "ext4", ""},
		{"xfs", "xfs", ""},
		{"ext4", "xfs", ""},
		{"ext4", "ext4", "/disk"},
	} {
		t.Run(c.first+" "+c.second+c.below, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			place := dir + c.below
			first := newLoopDisk(t, place, c.first)
			writeFiles(t, place, map[string]string{"a": "first", "b": "first"})
			before := w.backup(dir)

			// The same disk may get another device.
			first.unmount()
			second := newLoopDisk(t, t.TempDir(), c.second)
			first.mount()
			writeFiles(t, place, map[string]string{"later": "first"})
			wantEqual(t, "anomalies of the same disk", len(w.backup(dir).Sizes.Anomalies(before.Sizes)), 0)
			w.restoreTo(before.ID, "/", exactly)

			noError(t, unix.Mount(second.dir, place, "", unix.MS_BIND, ""))
			t.Cleanup(func() { noError(t, unix.Unmount(place, 0)) })

			// An empty disk is a replacement, also after an interrupted restore.
			w.restoreTo(before.ID, "/", exactly)
			shellIn(t, place, "rm b")
			wantEqual(t, "files of the repeated restore", w.restoreTo(before.ID, "/", exactly).Files, 1)

			writeFiles(t, place, map[string]string{"b": "second", "c": "second"})
			files := listTree(t, dir)
			for _, dryRun := range []bool{true, false} {
				to := exactly
				to.DryRun = dryRun
				_, err := w.engine.Restore(t.Context(), w.repo, before.ID, "/", to, nil)
				want(t, "the exact restore", err, backup.ErrRefused)
				namesPlace := strings.Contains(err.Error(), place+" is on another file system")
				wantEqual(t, "it names the place", namesPlace, true)
			}
			assertSameListing(t, files, listTree(t, dir))

			found := strings.Join(w.backup(dir).Sizes.Anomalies(before.Sizes), "; ")
			wantEqual(t, "anomalies", found, place+": it is on another file system than the last time")
		})
	}
}
