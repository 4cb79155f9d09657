package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
)

// fault makes the reads of one sector of an inode fail, or of all files if inode is 0.
type fault struct {
	inode  uint64
	sector int64
	errno  syscall.Errno
}

// faultyNode is a file or folder of a mounted file system with a fault.
type faultyNode struct {
	*fs.LoopbackNode
	fault *atomic.Pointer[fault]
}

func (n *faultyNode) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	node, _ := child.(*fs.LoopbackNode)
	return &faultyNode{node, n.fault}
}

func (n *faultyNode) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	file, _, errno := n.LoopbackNode.Open(ctx, flags)
	return file, fuse.FOPEN_DIRECT_IO, errno
}

func (n *faultyNode) Read(ctx context.Context, h fs.FileHandle, p []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	f := n.fault.Load()
	touches := at/sectorSize <= f.sector && f.sector*sectorSize < at+int64(len(p))
	if f.errno != 0 && (f.inode == 0 || f.inode == n.StableAttr().Ino && touches) {
		return nil, f.errno
	}

	file, _ := h.(fs.FileReader)
	return file.Read(ctx, p, at)
}

func (n *faultyNode) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	f := n.fault.Load()
	if f.inode == n.StableAttr().Ino && f.inode != 0 && name != neighbour() {
		return nil, f.errno
	}
	return n.LoopbackNode.Lookup(ctx, name, out)
}

func (n *faultyNode) OpendirHandle(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	f := n.fault.Load()
	if f.inode == n.StableAttr().Ino && f.inode != 0 {
		return nil, 0, f.errno
	}
	return n.LoopbackNode.OpendirHandle(ctx, flags)
}

// neighbour returns the name of a blob in the shard of p1. Its entry survives the damage of that folder.
func neighbour() string {
	for i, s := 0, new(Store); ; i++ {
		if name := fmt.Sprint("pn", i); s.shard("ns", name) == s.shard("ns", "p1") {
			return name
		}
	}
}

var pack = bytes.Repeat([]byte("pack"), sectorSize)

// faultyStore returns a store with p1 and its neighbour, on a file system whose fault the test sets.
func faultyStore(t *testing.T) (*Store, *atomic.Pointer[fault]) {
	t.Helper()
	faults, dir := new(atomic.Pointer[fault]), t.TempDir()
	faults.Store(&fault{})
	root, err := fs.NewLoopbackRoot(t.TempDir())
	must(t, err)

	options := fuse.MountOptions{DirectMount: true, DisabledCapabilities: fuse.CAP_PASSTHROUGH}
	server, err := fs.Mount(dir, (&faultyNode{fault: faults}).WrapChild(t.Context(), root),
		&fs.Options{MountOptions: options})
	if err != nil {
		t.Skip("FUSE is not available:", err)
	}
	t.Cleanup(func() { must(t, server.Unmount()) })

	s := openStore(t, dir, Options{KeepDeleted: time.Hour, MinAge: time.Nanosecond})
	mustPut(t, s, "ns", "p1", pack)
	mustPut(t, s, "ns", neighbour(), pack)

	return s, faults
}

func badSector(t *testing.T, path string, sector int64) *fault {
	t.Helper()
	var st syscall.Stat_t
	must(t, syscall.Stat(path, &st))

	return &fault{st.Ino, sector, syscall.EIO}
}

func scrubAll(t *testing.T, s *Store) error {
	_, err := s.Scrub(t.Context(), "ns", "run", backend.Throttle{}, func(_, _ backend.ScrubReport) {})
	return err
}

func wantLost(t *testing.T, s *Store, names ...string) {
	t.Helper()
	wantEqual(t, "lost", fmt.Sprint(s.Lost("ns")), fmt.Sprint(names))
}

func TestBadSectorLosesOnlyItsBlobs(t *testing.T) {
	for name, c := range map[string]struct {
		path   string // from the file of p1
		sector int64
		lost   []string
	}{
		"header":    {".", 0, []string{"p1"}},
		"content":   {".", 2, []string{"p1"}},
		"shard":     {"..", 0, []string{"p1"}},
		"namespace": {"../..", 0, []string{"p1", neighbour()}},
	} {
		for _, end := range []string{"repaired", "passes"} {
			t.Run(name+", "+end, func(t *testing.T) {
				s, faults := faultyStore(t)
				faults.Store(badSector(t, filepath.Join(s.path("ns", "p1"), c.path), c.sector))

				must(t, s.verify("ns", "p1"))
				wantEqual(t, "listed", listed(t, s, "p1"), false)
				s = reopen(t, reopen(t, s))
				wantLost(t, s, c.lost...)
				must(t, scrubAll(t, s))
				wantLost(t, s, c.lost...)

				if end == "repaired" {
					for _, name := range c.lost {
						mustPut(t, s, "ns", name, pack)
					}
				}

				faults.Store(&fault{}) // also because new files may get the number of the inode
				must(t, scrubAll(t, s))
				wantEqual(t, "has a quarantine", exists(s.quarantineDir()), false)
				s = reopen(t, s)
				wantLost(t, s)
				wantEqual(t, "p1", string(content(t, s, "ns", "p1")), string(pack))
				wantEqual(t, "its neighbour", string(content(t, s, "ns", neighbour())), string(pack))
			})
		}
	}
}

func TestRemainsSkipBadSectors(t *testing.T) {
	s, faults := faultyStore(t)
	faults.Store(badSector(t, s.path("ns", "p1"), 1))
	r, err := s.Remains(t.Context(), "ns", "p1", 0, 1<<30)
	must(t, err)

	got, err := io.ReadAll(r)
	must(t, errors.Join(err, r.Close()))

	want := bytes.Clone(pack)
	clear(want[sectorSize-headerSize:][:sectorSize])
	wantEqual(t, "equal", bytes.Equal(got, want), true)
}

func TestErrorsOfTheHostLoseNothing(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.EMFILE, syscall.ENOMEM, syscall.EIO} {
		s, faults := faultyStore(t)
		f := &fault{errno: errno}
		if errno != syscall.EIO {
			f.inode = badSector(t, s.path("ns", "p1"), 0).inode
		}

		faults.Store(f)
		if s.verify("ns", "p1") == nil || scrubAll(t, s) == nil {
			t.Errorf("%v: a read or a scrub has succeeded", errno)
		}

		wantLost(t, s)
		must(t, s.Close())
		if _, err := Open(s.dir, s.opt, hclog.NewNullLogger()); err == nil {
			t.Fatalf("%v: the store has opened", errno)
		}

		faults.Store(&fault{})
		wantLost(t, openStore(t, s.dir, s.opt))
	}
}

func TestBadSectorBesideTheBlobs(t *testing.T) {
	for _, name := range strings.Fields("format id mark clock samples ledger scrub-ns.json tmp trash trash/ns " +
		"tombstones quarantine") {
		t.Run(name, func(t *testing.T) {
			s, faults := faultyStore(t)
			b, w := Binding{Dir: s.dir, DataDir: t.TempDir()}, &markWatcher{t: t}
			w.accept(s)
			(&scrubRun{store: s, ns: "ns"}).save()
			must(t, errors.Join(b.Record(), s.takeSample(), s.Delete("ns", neighbour(), false), s.Close(),
				os.Mkdir(s.dir+"/tombstones", 0o700), os.Mkdir(s.quarantineDir(), 0o700),
				os.WriteFile(s.blobsDir()+"/ns/stray", nil, 0o600)))

			held, err := os.Open(filepath.Join(s.dir, name)) // so that no other file gets its inode
			must(t, err)
			defer held.Close()

			faults.Store(badSector(t, held.Name(), 0))
			must(t, b.Check())
			s = openStore(t, s.dir, s.opt)
			must(t, errors.Join(b.Record(), b.Check(), scrubAll(t, s), put(s, "ns", "p2", pack)))
			w.accept(s)

			wantLost(t, s)
			wantEqual(t, "listed", listed(t, s, "p1"), true)
			wantEqual(t, "alarms", w.alarms, 0)
		})
	}
}

func TestLedgerIsReadPastABadSector(t *testing.T) {
	s, faults := faultyStore(t)
	must(t, errors.Join(s.Delete("ns", "p1", false), s.Close()))

	filler := strings.Repeat("-ns/old\n", sectorSize/8)
	must(t, os.WriteFile(s.ledgerPath(), []byte("+ns/p1\n+ns/p2\n"+filler+"-ns/p1\n"+filler+"+ns/p3\n"), 0o600))
	faults.Store(badSector(t, s.ledgerPath(), 1))

	wantLost(t, openStore(t, s.dir, s.opt), "p2", "p3")
}

func TestStraysStopNothing(t *testing.T) {
	for kind, create := range map[string]func(path string) error{
		"file":   func(path string) error { return os.WriteFile(path, []byte("stray"), 0o600) },
		"folder": func(path string) error { return os.MkdirAll(path+"/below", 0o700) },
		"pipe":   func(path string) error { return syscall.Mkfifo(path, 0o600) },
	} {
		t.Run(kind, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{KeepDeleted: time.Hour, MinAge: time.Nanosecond})
			mustPut(t, s, "ns", "p1", pack)

			paths := []string{s.path("ns", "stray"), s.path("ns", "p2"), s.shard("ns", "p3")}
			for _, path := range strings.Fields("stray blobs/other blobs/ns/.DS_Store trash/ns trash/other/p1~1 " +
				"tmp/stray quarantine/ns tombstones/ns release-ns.json bcm-purged") {
				paths = append(paths, filepath.Join(s.dir, path))
			}

			for _, path := range paths {
				must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), create(path)))
			}

			s = reopen(t, s)
			wantLost(t, s)
			must(t, errors.Join(put(s, "ns", "p2", pack), put(s, "ns", "p3", pack), put(s, "other", "p1", pack),
				scrubAll(t, s), s.Delete("ns", "p1", false)))
			wantLost(t, reopen(t, s))
			wantEqual(t, "the stray is left", exists(s.blobsDir()+"/ns/.DS_Store"), false)
		})
	}
}

func TestOtherFilesOnTheDiskStay(t *testing.T) {
	dir := t.TempDir()
	stays := map[string]bool{"/tmp/notes": true, "/purged/01/mail": true, "/tmp/put-1": false, "/bcm-purged/a": false}
	for name := range stays {
		must(t, errors.Join(os.MkdirAll(filepath.Dir(dir+name), 0o700), os.WriteFile(dir+name, pack, 0o600)))
	}

	s := openStore(t, dir, Options{})
	for name, want := range stays {
		wantEqual(t, name+" exists", exists(dir+name), want)
	}

	mustPut(t, s, "ns", "p1", pack)
	must(t, errors.Join(os.RemoveAll(dir+"/purged"), os.Rename(dir+"/blobs/ns", dir+"/purged")))
	reopen(t, s)
	wantEqual(t, "the rest of an older version's purge exists", exists(dir+"/purged"), false)
}
