package source

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kopia/kopia/fs"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/provider"
)

// maxLookupAge is how long the result of a lookup ahead is used. A directory can wait for hours
// while its subdirectories are read.
const maxLookupAge = 30 * time.Second

// dirIterator returns the entries of a directory in the order of their names in the listing. On a
// remote file system, it lists and looks up names ahead. That has no effect until Next returns them.
type dirIterator struct {
	dir      *dirNode
	names    []string   // listed, but not yet returned
	readMore nameSource // nil after the last names

	ahead   []*lookup // for the first of the names
	listing chan nameBatch
	running sync.WaitGroup
	closed  atomic.Bool
}

// lookup is the state of a name, asked for ahead of its use.
type lookup struct {
	done  chan struct{}
	stat  unix.Stat_t
	err   error
	ended time.Time
}

type nameBatch struct {
	names []string
	err   error
}

// newDirIterator returns an iterator over names of an open directory, and over those that readMore
// returns. readMore may be nil. The iterator must be closed before the directory.
func newDirIterator(d *dirNode, names []string, readMore nameSource) *dirIterator {
	return &dirIterator{dir: d, names: names, readMore: readMore}
}

// Next returns the next entry, or nil at the end.
func (it *dirIterator) Next(ctx context.Context) (fs.Entry, error) {
	d := it.dir
	for {
		if err := ctx.Err(); err != nil {
			return nil, context.Cause(ctx)
		}
		if err := it.list(ctx); err != nil {
			return nil, err
		}
		if len(it.names) == 0 {
			return nil, nil // how kopia expects the end
		}

		var st unix.Stat_t
		name := it.names[0]
		err := it.statFirst(&st)
		it.names = it.names[1:]
		if e := d.entry(name, &st, err); e != nil {
			return e, nil
		}
	}
}

// entry returns the entry for the result of a lookup in the directory, or nil if it is excluded.
func (d *dirNode) entry(name string, st *unix.Stat_t, err error) fs.Entry {
	d.recheckUnreadable(maxUnreadable)

	mayBeMount := errors.Is(err, unix.EACCES) || errors.Is(err, unix.ENOTCONN) ||
		err == nil && st.Mode&unix.S_IFMT == unix.S_IFDIR && st.Dev != d.stat.Dev
	if mayBeMount && d.reader.skipBackupMount(d, name) {
		return nil
	}

	n := d.reader.nodeAt(d, d.opened, name, name)
	n.noteListedLog(errors.Is(err, unix.ENOENT))
	if err != nil {
		e := newUnreadableNode(name)
		if d.reader.excluded(d, name, e) {
			return nil
		}

		e.err = n.readError(n.statError(err))
		return e
	}

	e := d.reader.newEntry(n, st)
	if d.reader.excluded(d, name, e) {
		return nil
	}

	if f, isFile := e.(*fileNode); isFile {
		if d.reader.skipNodeKey(f) {
			return nil
		}
		f.noteServer()
	}

	return e
}

// Close waits for the operations that still use the directory.
func (it *dirIterator) Close() {
	it.closed.Store(true)
	it.running.Wait()
}

// list adds names until there are enough to look up, or no more.
func (it *dirIterator) list(ctx context.Context) error {
	ahead := it.dir.limiter().ahead
	for it.readMore != nil {
		if ahead > 0 && it.listing == nil && len(it.names) <= ahead+readdirBatch {
			it.listAhead(ctx)
		}

		arrived := len(it.listing) > 0
		if len(it.names) > 0 && !arrived {
			return nil
		}

		var batch nameBatch
		if it.listing == nil {
			batch.names, batch.err = it.readMore()
		} else {
			batch, it.listing = <-it.listing, nil
		}

		it.names = append(it.names, batch.names...)
		if errors.Is(batch.err, io.EOF) {
			it.readMore = nil
		} else if batch.err != nil {
			return batch.err
		}
	}

	return nil
}

// listAhead starts to read the next batch of names.
func (it *dirIterator) listAhead(ctx context.Context) {
	listing := make(chan nameBatch, 1)
	it.listing = listing

	it.running.Go(func() {
		var batch nameBatch
		defer func() { listing <- batch }()
		defer provider.Recover(ctx, &batch.err)

		batch.names, batch.err = it.readMore()
	})
}

// statFirst returns the state of the first name.
func (it *dirIterator) statFirst(st *unix.Stat_t) error {
	limiter := it.dir.limiter()
	if limiter.ahead == 0 {
		limiter.acquire()
		defer limiter.release()

		return unix.Fstatat(int(it.dir.opened.Fd()), it.names[0], st, unix.AT_SYMLINK_NOFOLLOW)
	}

	it.lookAhead()
	<-it.ahead[0].done
	if time.Since(it.ahead[0].ended) > maxLookupAge {
		it.ahead = nil
		it.lookAhead()
		<-it.ahead[0].done
	}

	first := it.ahead[0]
	it.ahead = it.ahead[1:]
	*st = first.stat

	return first.err
}

// lookAhead starts the lookup of the first name, and further ones unless the source has enough.
func (it *dirIterator) lookAhead() {
	limiter := it.dir.limiter()
	for len(it.ahead) < min(limiter.ahead, len(it.names)) {
		if len(it.ahead) > 0 && int(limiter.lookups.Load()) >= limiter.ahead {
			return
		}

		name, l := it.names[len(it.ahead)], &lookup{done: make(chan struct{})}
		it.ahead = append(it.ahead, l)
		limiter.lookups.Add(1)

		it.running.Go(func() {
			l.err = it.dir.tryTwice(func() (err error) {
				if !it.closed.Load() {
					limiter.timed(func() { err = it.dir.statRemote(name, &l.stat) })
				}
				return err
			})

			limiter.lookups.Add(-1)
			l.ended = time.Now()
			close(l.done)
		})
	}
}

// statRemote returns the state of a name in the directory. A cached state could hide a change. Without
// an earlier snapshot, it is enough for a directory or a small file, because opening them asks the server.
// FUSE doesn't do that.
func (d *dirNode) statRemote(name string, st *unix.Stat_t) error {
	fd, flags := int(d.opened.Fd()), unix.AT_SYMLINK_NOFOLLOW
	mayBeOutdated := d.mayBeOutdated(name)

	if len(d.reader.Previous) == 0 && (!mayBeOutdated || !d.share().isFUSE) {
		err := unix.Fstatat(fd, name, st, flags|unix.AT_STATX_DONT_SYNC)
		smallFile := st.Mode&unix.S_IFMT == unix.S_IFREG && st.Size < writerMemory
		if err == nil && (smallFile || st.Mode&unix.S_IFMT == unix.S_IFDIR) {
			return nil
		}
	}

	if mayBeOutdated {
		err := unix.Fstatat(fd, name, st, flags|unix.AT_STATX_FORCE_SYNC)
		if !errors.Is(err, unix.EINVAL) { // kernels before 4.11 don't know the flag
			return err
		}
	}

	return unix.Fstatat(fd, name, st, flags)
}

// readNames returns the next batch of names of the open directory. The last batch comes with io.EOF.
func (d *dirNode) readNames() (names []string, err error) {
	err = d.tryTwice(func() error {
		more, err := d.opened.Readdirnames(readdirBatch - len(names))
		names = append(names, more...)
		return err
	})
	if err == nil && len(names) < readdirBatch {
		err = io.EOF // saves asking the file system again
	}

	return names, err
}
