package backup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent"
	"bcm/fsm"
	"bcm/internal/mounttable"
)

// Each mount is written as: its root, its place below the test's folder, its type, its source and its options.
func TestSameShare(t *testing.T) {
	const (
		nfs   = "/ . nfs4 nas:/vol addr=192.0.2.1"
		alias = "/ . nfs4 nas.example:/vol addr=192.0.2.1"
		other = "/ . nfs4 nas:/vol addr=192.0.2.2"
		fuse  = "/ . fuse.glusterfs gluster:/vol rw"
		own   = "/ . nfs4 nas:/vol addr=127.0.1.1"
		disk  = "/ . ext4 /dev/sdb rw"
	)

	for name, c := range map[string]struct {
		home, away         string
		otherFiles, isSame bool
	}{
		"equal mounts":               {nfs, nfs, false, true},
		"all files have changed":     {nfs, nfs, true, true},
		"another name of the server": {nfs, alias, false, true},
		"another of its addresses":   {nfs, other, false, true},
		"mounted further down":       {nfs, "/ data nfs nas:/vol/data addr=192.0.2.1", false, true},
		"a volume is in use":         {nfs, nfs + ";/ data/a nfs4 nas:/vol/data/a addr=192.0.2.1", false, true},
		"FUSE":                       {fuse, fuse, false, true},
		"FUSE of another site":       {fuse, fuse, true, false},
		"a namesake at another site": {nfs, other, true, false},
		"a replica":                  {nfs, "/ . nfs4 mirror:/vol addr=192.0.2.2", false, false},
		"another export":             {nfs, "/ . nfs4 nas:/test addr=192.0.2.1", false, false},
		"another folder is bound":    {nfs, "/old . nfs4 nas:/vol addr=192.0.2.1", false, false},
		"not mounted":                {nfs, disk, false, false},
		"hidden by a disk":           {nfs, nfs + ";" + disk, false, false},
		"an inner share is missing":  {nfs + ";/ data/a cifs //pc/a addr=192.0.2.3", nfs, false, false},
		"each host's own server":     {own, own, false, false},
		"bindfs":                     {"/ . fuse /srv rw", "/ . fuse /srv rw", false, false},
		"local disks":                {disk, disk, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			data, link := filepath.Join(dir, "data"), filepath.Join(t.TempDir(), "link")
			if err := errors.Join(os.MkdirAll(data+"/a", 0o700), os.Symlink(data, link)); err != nil {
				t.Fatal(err)
			}

			find := func(mounts string) fsm.Shares {
				var table string
				for line := range strings.SplitSeq(mounts, ";") {
					f := strings.SplitN(line, " ", 3)
					table += fmt.Sprintf("1 1 0:1 %s %s rw - %s\n", f[0], filepath.Join(dir, f[1]), f[2])
				}

				return findShares(&fsm.Source{Paths: []string{link}}, func() ([]mounttable.Mount, error) {
					return mounttable.Parse(table + "1 1 8:1 / / rw - ext4 /dev/sda rw\n"), nil
				})
			}

			home := find(c.home)
			if c.otherFiles {
				err := errors.Join(os.Rename(data, data+".old"), os.MkdirAll(data+"/a", 0o700),
					os.Chtimes(data+"/a", time.Time{}, time.Unix(1e9, 0)))
				if err != nil {
					t.Fatal(err)
				}
			}

			if away := find(c.away); home.AreSame(away) != c.isSame {
				t.Errorf("want %v for %+v and %+v", c.isSame, home, away)
			}
		})
	}
}

func TestLocalFolderIsNoProof(t *testing.T) {
	order := fsm.Order{Source: &fsm.Source{Paths: []string{t.TempDir()}}, Shares: fsm.Shares{{Name: "nas:/vol"}}}

	_, err := proveShares(t.Context(), order)
	if !errors.Is(err, agent.ErrTryAgain) || fsm.CauseOf(err) != fsm.CauseOtherFiles {
		t.Errorf("got %v", err)
	}
}

func TestDisksOfABackupIncludeItsMounts(t *testing.T) {
	dir := t.TempDir()
	mounts := []fsm.PathSize{{Path: "/proc", Bytes: 2 << 20}, {Path: "/dev", Bytes: 27}}
	snap := &Snapshot{Bytes: 1 << 40, Sizes: &fsm.Sizes{Mounts: mounts}}

	got := disksOf(&fsm.Source{Paths: []string{dir}}, snap)
	want := append(agent.SharedDiskIDs(dir), agent.DiskID("/proc"))
	if !slices.Equal(got, want) || !slices.Contains(got, agent.DiskID(dir)) {
		t.Errorf("got %v, want the path's and that of the mount with data: %v", got, want)
	}
}
