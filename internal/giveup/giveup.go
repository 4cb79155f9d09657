package giveup

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"bcm/internal/backoff"
)

// state is a number of seconds after the mailbox's base. Some file systems store only even ones.
type state int64

const (
	idle state = 2 * iota
	requested
	working
	done
	failed
	waiting // alternates with working, as a sign of life
	held
)

// ErrHeld says that the storage keeps some of the data, because the cluster has not permitted its end.
var ErrHeld = errors.New("the cluster has not confirmed that the backups are whole without it")

// patience is how long a storage may show no sign of life. It looks for requests every second.
const patience = 30 * time.Second

// Mailbox carries the requests to one storage.
type Mailbox struct{ Dir, Storage string }

func (m Mailbox) path() string { return filepath.Join(m.Dir, "lock") }

// base returns a time from 1985 to 2002, which no write gives to a file.
func (m Mailbox) base() int64 {
	return 480_000_000 + int64(crc32.ChecksumIEEE([]byte(m.Storage))>>7)*16
}

func (m Mailbox) set(s state) error {
	return os.Chtimes(m.path(), time.Time{}, time.Unix(m.base()+int64(s), 0))
}

func (m Mailbox) get() (state, error) {
	info, err := os.Stat(m.path())
	if err != nil {
		return idle, err
	}

	return state(info.ModTime().Unix() - m.base()), nil
}

// Clear drops a request. A storage calls it at its start, because the request was about other data.
func (m Mailbox) Clear() error { return m.set(idle) }

// Serve calls giveUp if there is a request, and answers it. While giveUp waits, it must keep calling isAwaited,
// which shows the person that the storage lives, and returns false once they have gone.
func (m Mailbox) Serve(giveUp func(isAwaited func() bool) error) error {
	s, err := m.get()
	if err != nil || s != requested {
		return err
	}
	if err := m.set(working); err != nil {
		return err
	}

	err = giveUp(m.showLife)

	switch {
	case !m.showLife(): // the mailbox may have a new request
		return err
	case errors.Is(err, ErrHeld):
		return errors.Join(err, m.set(held))
	case err != nil:
		return errors.Join(err, m.set(failed))
	}

	return m.set(done)
}

// showLife changes the state of a request that is being served, and reports whether there is one.
func (m Mailbox) showLife() bool {
	switch s, _ := m.get(); s { // an error gives idle
	case working:
		return m.set(waiting) == nil
	case waiting:
		return m.set(working) == nil
	}

	return false
}

// Request asks the storage that serves dir, and waits until it has finished.
func Request(ctx context.Context, dir, storage string) error {
	m := Mailbox{dir, storage}
	if err := m.set(requested); err != nil {
		return fmt.Errorf("%w; run this as root, or as the user of the storage", err)
	}

	s, err := m.await(ctx)
	switch {
	case s == done:
		return nil
	case err != nil:
	case s == held:
		err = ErrHeld
	case s == requested:
		err = fmt.Errorf("no storage named %s has answered in %s, so nothing was given up; "+
			"check the name and the directory, and that the storage runs with this version", storage, dir)
	default:
		err = fmt.Errorf("%s has not finished giving up its deleted data; see its log, and try again", storage)
	}

	return errors.Join(err, m.Clear())
}

// await returns the answer, or the last state if the storage makes no progress.
func (m Mailbox) await(ctx context.Context) (state, error) {
	left := int64(-1)
	last, since := requested, time.Now()
	for {
		s, err := m.get()
		if err != nil || s != requested && s != working && s != waiting {
			return s, err
		}

		if s != last {
			last, since = s, time.Now()
		}

		if time.Since(since) > patience {
			size, err := Size(m.Dir)
			if err != nil || s == requested || size == left {
				return s, err
			}

			left, since = size, time.Now()
		}

		if err := backoff.Sleep(ctx, 100*time.Millisecond); err != nil {
			return s, err
		}
	}
}

// Size returns the bytes of the deleted blobs in the directory of a storage on a disk.
func Size(dir string) (int64, error) { return sizeOf(dir, 0) }

// SizeOfData is like [Size], but leaves out the small files that each prune replaces even if it frees nothing.
func SizeOfData(dir string) (int64, error) {
	const smallestData = 256 << 10

	return sizeOf(dir, smallestData)
}

func sizeOf(dir string, smallest int64) (bytes int64, err error) {
	err = filepath.WalkDir(filepath.Join(dir, "trash"), func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		info, err := entry.Info() // the storage may have removed it meanwhile
		if err == nil && info.Size() >= smallest {
			bytes += info.Size()
		}

		return nil
	})

	return bytes, err
}
