package backup

import (
	"context"
	"fmt"
	"hash/fnv"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/agent"
	"bcm/fsm"
	"bcm/internal/mounttable"
)

// proveShares returns the shares of an order's source. If the order names others, the node declines it.
func proveShares(ctx context.Context, o fsm.Order) (fsm.Shares, error) {
	found := make(chan fsm.Shares, 1)
	go func() { found <- findShares(o.Source, mounttable.Read) }() // a server may hang

	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case seen := <-found:
		if len(o.Shares) == 0 || o.Shares.AreSame(seen) {
			return seen, nil
		}
	}

	return nil, fsm.WithCause(fsm.CauseOtherFiles, fmt.Errorf("%w: the node doesn't see %s at the task's paths",
		agent.ErrTryAgain, strings.Join(o.Shares.Names(), " and ")))
}

// disksOf returns the file systems of the paths of a source, and those below them from which a backup has more than a
// stray file, such as a note on the backup disk.
func disksOf(s *fsm.Source, snap *Snapshot) (disks []uint64) {
	stray := min(1<<20, snap.Bytes/100)

	paths := slices.Clone(s.Paths)
	for _, mount := range fsm.ValueOf(snap.Sizes).Mounts {
		if mount.Bytes > stray {
			paths = append(paths, mount.Path)
		}
	}

	for _, p := range paths {
		for _, id := range agent.SharedDiskIDs(p) {
			if !slices.Contains(disks, id) {
				disks = append(disks, id)
			}
		}
	}

	return disks
}

// findShares returns the shares that a source lies on, nil if any part of it is local or missing.
func findShares(s *fsm.Source, readMounts func() ([]mounttable.Mount, error)) (all fsm.Shares) {
	resolved := make([]string, len(s.Paths))
	for i, p := range s.Paths {
		_, _ = os.Stat(p + "/.") // for the automounter

		var err error
		if resolved[i], err = filepath.EvalSymlinks(p); err != nil {
			return nil
		}
	}

	mounts, _ := readMounts() // without the table, all is local
	for i, top := range resolved {
		places := []string{top}
		if !s.OneFileSystem {
			places = append(places, foreignMountsBelow(mounts, top)...)
		}

		for _, place := range places {
			m := mounttable.Containing(mounts, place)
			if !isRemote(m) {
				return nil
			}

			at := slices.IndexFunc(all, func(known fsm.Share) bool { return known.Name == m.Source })
			if at < 0 {
				at = len(all)
				all = append(all, fsm.Share{Name: m.Source, Address: m.Option("addr"), Samples: sample(m, place)})
			}

			_, export := splitSource(m)
			onServer := path.Join("/", export, m.Root, strings.TrimPrefix(place, m.Point))
			all[at].Layout = hashOf(all[at].Layout, s.Paths[i], strings.TrimPrefix(place, top), onServer)
		}
	}

	return all
}

// foreignMountsBelow returns the mount points below a path. It leaves out those that only continue the tree of
// the same server, because the kernel mounts and unmounts them as they are used.
func foreignMountsBelow(mounts []mounttable.Mount, top string) (points []string) {
	parent := mounttable.Containing(mounts, top)
	for _, m := range mounts {
		continues := path.Clean(m.Source) == path.Join(parent.Source, strings.TrimPrefix(m.Point, parent.Point))
		if m.Point != top && fsm.IsWithinAny(m.Point, []string{top}) && !continues {
			points = append(points, m.Point)
		}
	}

	slices.Sort(points)
	return slices.Compact(points)
}

// isRemote reports whether the name of a mount can mean the same files on another machine.
func isRemote(m mounttable.Mount) bool {
	server, _ := splitSource(m)
	isThisHost := func(name string) bool {
		address, _ := netip.ParseAddr(strings.Trim(name, "[]"))
		return name == "localhost" || address.IsLoopback()
	}

	showsLocalFolder := isFUSE(m) && server == "" && path.IsAbs(m.Source) // as bindfs does

	return m.IsShared() && !showsLocalFolder && !isThisHost(server) && !isThisHost(m.Option("addr"))
}

func isFUSE(m mounttable.Mount) bool { return strings.HasPrefix(m.Type, "fuse") }

// splitSource splits server:/export and //server/share. Other names have no server.
func splitSource(m mounttable.Mount) (server, export string) {
	if rest, isSMB := strings.CutPrefix(m.Source, "//"); isSMB {
		server, export, _ = strings.Cut(rest, "/")
		return server, export
	}
	if server, export, ok := strings.Cut(m.Source, ":/"); ok {
		return server, export
	}

	return "", m.Source
}

// sample describes the first entries of a folder. All clients get them in the server's order.
func sample(m mounttable.Mount, folder string) (samples []uint64) {
	dir, err := os.OpenFile(folder, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer dir.Close()

	names, _ := dir.Readdirnames(fsm.MaxShareSamples) // fewer samples only prove less
	samples = make([]uint64, len(names))

	var lookups sync.WaitGroup
	for i, name := range names {
		lookups.Go(func() {
			var st unix.Stat_t
			switch {
			case name == "lost+found" || unix.Fstatat(int(dir.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil:
			case isFUSE(m): // many programs number the inodes in the order of their use
				samples[i] = hashOf(uint64(st.Mtim.Nano()), name, fmt.Sprint(st.Size))
			default:
				samples[i] = hashOf(st.Ino, name)
			}
		})
	}

	lookups.Wait()
	return slices.DeleteFunc(samples, func(hash uint64) bool { return hash == 0 })
}

func hashOf(number uint64, texts ...string) uint64 {
	hash := fnv.New64a()
	fmt.Fprintf(hash, "%d %q", number, texts)

	return hash.Sum64()
}
