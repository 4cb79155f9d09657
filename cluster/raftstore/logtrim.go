package raftstore

import (
	"errors"

	"github.com/hashicorp/raft"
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
