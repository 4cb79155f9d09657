package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// deleteReplaced deletes log entries that the newest snapshot replaces. If a member is killed
// while it installs a snapshot, the old log still exists: it ends before the snapshot, or
// contains entries that were never committed. Appending to it would leave a gap, which raft-wal
// refuses.
func (s *Store) deleteReplaced(newest *raft.SnapshotMeta) error {
	first, err := s.logs.FirstIndex()
	if err != nil {
		return err
	}

	last, err := s.logs.LastIndex()
	if err != nil || newest == nil || last == 0 || first > newest.Index {
		return err
	}

	var until uint64
	if s.lastMissingIndex <= newest.Index {
		until = s.lastMissingIndex // entries before a gap may never have been committed
	}

	var at raft.Log
	switch err := s.read(newest.Index, &at); {
	case last < newest.Index:
		until = last
	case errors.Is(err, raft.ErrLogNotFound):
		until = max(until, newest.Index)
	case err == nil && at.Term != newest.Term:
		until = last
	}

	if until < first {
		return nil
	}

	s.log.Info("deleting entries of the log that the newest snapshot replaces", "from", first, "to",
		until, "snapshot", newest.Index)
	return s.DeleteRange(first, until)
}

// lastGap returns the last missing index in the log of a raft-boltdb file, or 0. The first
// version of the program left gaps when it installed snapshots.
func lastGap(path string) (gap uint64, err error) {
	defer RecoverAsDamage(&err, path)

	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: fileLockTimeout, ReadOnly: true})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	err = db.View(func(tx *bbolt.Tx) error {
		logs := tx.Bucket([]byte("logs"))
		if logs == nil {
			return nil
		}

		var next uint64
		c := logs.Cursor()
		for k, _ := c.Last(); k != nil; k, _ = c.Prev() {
			if len(k) != 8 {
				return fmt.Errorf("%w: %s has a key of %d bytes in its log", ErrDamaged, path, len(k))
			}

			index := binary.BigEndian.Uint64(k)
			if next > 0 && index != next-1 {
				gap = next - 1
				return nil
			}

			next = index
		}

		return nil
	})

	return gap, err
}
