package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

const (
	// minShrink is the number of unused bytes from which a file is rewritten. The usual log doesn't leave so many.
	minShrink = 256 << 20

	copyBatchBytes = 16 << 20
)

// boltOptions doesn't store the list of free pages, which would be rewritten with each entry.
func boltOptions() *bbolt.Options {
	return &bbolt.Options{
		Timeout:        fileLockTimeout,
		NoFreelistSync: true,
		FreelistType:   bbolt.FreelistMapType,
	}
}

// adviseRejoin says what to do if an error means damage.
func adviseRejoin(err error) error {
	if errors.Is(err, ErrDamaged) {
		return fmt.Errorf("%w; %s", err, RejoinAdvice)
	}

	return err
}

func openBolt(path string) (_ *raftboltdb.BoltStore, err error) {
	defer RecoverAsDamage(&err, path)

	store, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: boltOptions()})
	if err != nil {
		return nil, openError(path, err)
	}

	return store, nil
}

// prepareBolt checks a file with a log, and shrinks it if it is mostly unused. It returns [boltFile.lastGap].
func prepareBolt(path string, cfg Config, log hclog.Logger) (lastGap uint64, err error) {
	file, err := inspectBolt(path)
	if err == nil && !cfg.mayLoseLastWrite {
		err = file.checkMetaPages(path)
	}
	if err != nil {
		return 0, adviseRejoin(err)
	}

	err = os.Remove(shrunkPath(path)) // of an interrupted start
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}

	if file.size-2*file.used > minShrink {
		if err := shrinkBolt(path); err != nil { // such as a full disk
			log.Warn("cannot shrink the file of the log; it stays in use", "file", path, "error", err)
			_ = os.Remove(shrunkPath(path)) // the next start tries again
		}
	}

	return file.lastGap, nil
}

func shrunkPath(path string) string { return path + ".new" }

// shrinkBolt replaces a file by a copy without the free pages. bbolt reuses those, but never gives them back.
func shrinkBolt(path string) (err error) {
	defer RecoverAsDamage(&err, path)

	old, err := bbolt.Open(path, 0o600, boltOptions())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, old.Close()) }()

	shrunk, err := bbolt.Open(shrunkPath(path), 0o600, boltOptions())
	if err != nil {
		return err
	}
	if err := errors.Join(bbolt.Compact(shrunk, old, copyBatchBytes), shrunk.Close()); err != nil {
		return err
	}
	if err := os.Rename(shrunkPath(path), path); err != nil {
		return err
	}

	return syncDir(filepath.Dir(path))
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}

	return errors.Join(dir.Sync(), dir.Close())
}
