package kopia

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/fsm"
)

func TestSnapshotLacksMountsAndSubvolumes(t *testing.T) {
	e := newTornEnv(t, mountedTree(t, `
		mkdir m; truncate -s 120M disk; mkfs.btrfs -q disk; mount -o loop disk m; cd m
		mkdir mail moved empty junk pts; touch f moved/f
		for at in mail moved empty junk; do mount -t tmpfs none $at; done; mount -t devpts none pts
		btrfs subvolume create home; btrfs subvolume create unused
		mkdir mail/boxes empty/lost+found; touch mail/boxes/f moved/f home/f junk/f.tmp
		btrfs subvolume snapshot -r . daily`, "mkfs.btrfs")+"/m")
	openSQLite(t, e.dir+"/db", "wal")

	e.source.Exclude = []string{"*.tmp"}
	plain := e.run()
	e.wantLacks("the live files", plain, "")

	const all = "outside:home outside:mail outside:moved"
	shellIn(t, e.dir, "btrfs subvolume snapshot -r . .bcm")
	e.source.Paths, e.source.As = e.paths(".bcm"), e.paths(".")
	snap := e.run()
	e.wantLacks("a snapshot", snap, all)
	e.wantLacks("divided", e.divided(), all)
	if got := fmt.Sprint(snap.Sizes.Anomalies(plain.Sizes)); !strings.Contains(got, "/m/mail: no file was there") {
		t.Errorf("got the anomalies %s, want one for the mail", got)
	}

	e.wantLacksBeside(fsm.Source{Paths: e.paths(".")}, "")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("."), Exclude: []string{"moved/*"}}, "outside:moved")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("mail/boxes home")}, "outside:moved")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("."), OneFileSystem: true}, all)
	e.wantLacksBeside(fsm.Source{Paths: e.paths("daily"), As: e.paths(".")}, all)

	e.source.Exclude = e.paths("junk mail home/*")
	e.wantLacks("excluded", e.run(), "outside:moved")

	e.source.OneFileSystem = true
	e.wantLacks("one file system", e.run(), "")

	e.source.OneFileSystem, e.options.Taken = false, time.Unix(1e9, 0)
	e.wantLacks("an import", e.run(), "")
}

func TestLinksOutOfACopy(t *testing.T) {
	e := newTornEnv(t, t.TempDir())
	shellIn(t, e.dir, `mkdir -p srv/disk2/data srv/disk2/old far snaps copy$PWD; touch srv/disk2/data/f far/f
		ln -s $PWD/srv/disk2/data srv/data; ln -s $PWD/srv/disk2 srv/up; ln -s $PWD/srv/disk2/old srv/old
		ln -s disk2/data srv/relative; ln -s $PWD/far srv/far; ln -s loop srv/loop
		cp -a srv copy$PWD; cp -a srv snap; ln -s $PWD/snap snaps/srv; ln -s $PWD/copy latest; rmdir srv/disk2/old`)
	inCopy := "copy" + e.dir + "/srv/"

	for _, c := range []struct {
		path, as string
		isImport bool
		refusal  string
	}{
		{inCopy + "data", "srv/data", true, inCopy + "disk2/data, so use that"},
		{inCopy + "data", "", true, inCopy + "disk2/data, so use that"},
		{inCopy + "data", "renamed", true, inCopy + "disk2/data, so use that"},
		{inCopy + "up/data", "srv/up/data", true, inCopy + "disk2/data, so use that"},
		{inCopy + "old", "srv/old", true, inCopy + "disk2/old, so use that"},
		{inCopy + "far", "srv/far", true, "out of the copy, to " + e.dir + "/far"},
		{inCopy + "loop", "srv/loop", true, "too many links"},
		{inCopy + "disk2/data", "srv/data", true, ""},
		{inCopy + "relative", "srv/relative", true, ""},
		{"latest" + e.dir + "/srv/disk2", "srv/disk2", true, ""},
		{"snap/data", "srv/data", false, "/snap/disk2/data, so use that"},
		{"snap/far", "srv/far", false, "out of the copy"},
		{"snaps/srv", "srv", false, ""},
		{"srv/far", "far", false, ""},
		{"srv/data", "", false, ""},
	} {
		var o backup.BackupOptions
		if c.isImport {
			o.Taken = time.Unix(1e9, 0)
		}

		_, err := e.engine.Backup(t.Context(), e.repo, fsm.Source{Paths: e.paths(c.path), As: e.paths(c.as)}, o, nil)
		if errors.Is(err, backup.ErrSource) != (c.refusal != "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
