package raftstore

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// Intercept answers those messages from the leader that raft must not handle, and reports
// whether it did.
//
//   - Entries that this member refuses. Raft would first delete the entries that they would
//     replace.
//   - Snapshots that end with an entry of the log here, or are no newer than the newest
//     snapshot here. Raft would delete the entries after them, and continue as if they still existed.
func (s *Store) Intercept(rpc raft.RPC) bool {
	switch sent := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		if len(sent.Entries) == 0 {
			return false
		}

		err := s.checkEntries(sent.Entries)
		if err != nil {
			rpc.Respond(nil, err)
			return true
		}

		s.skipCovered(sent)
		if len(sent.Entries) > 0 || sent.PrevLogEntry > s.snapshotIndex.Load() {
			return false // raft handles it, and itself refuses entries of a former leader
		}

		rpc.Respond(&raft.AppendEntriesResponse{
			RPCHeader: sent.RPCHeader,
			Term:      sent.Term,
			LastLog:   sent.PrevLogEntry,
			Success:   true,
		}, nil)

		return true
	case *raft.InstallSnapshotRequest:
		if sent.LastLogIndex > s.snapshotIndex.Load() && !s.hasEntry(sent.LastLogIndex, sent.LastLogTerm) {
			return false
		}

		go func() {
			_, err := io.Copy(io.Discard, rpc.Reader) // must be read, since the next message follows it
			rpc.Respond(&raft.InstallSnapshotResponse{
				RPCHeader: sent.RPCHeader,
				Term:      sent.Term,
				Success:   err == nil,
			}, err)
		}()

		return true
	}

	return false
}

// skipCovered trims a message that starts before this member's log: it drops the entries that the
// member already has. Raft would refuse the message, because the entry before it is no longer in
// the log. But this member's snapshot contains that entry, and all members agree on the entries in
// a snapshot.
func (s *Store) skipCovered(sent *raft.AppendEntriesRequest) {
	var at raft.Log
	covered := s.snapshotIndex.Load()
	if covered == 0 || sent.PrevLogEntry > covered {
		return
	}

	previousInLog := s.cache.GetLog(max(1, sent.PrevLogEntry), &at) == nil
	if previousInLog || s.knowsNewerTerm(sent.Term) {
		return
	}

	last := sent.Entries[len(sent.Entries)-1].Index // entries after it may come from another leader
	sent.LeaderCommitIndex = min(sent.LeaderCommitIndex, last)
	for len(sent.Entries) > 0 {
		l := sent.Entries[0]
		if l.Index > covered && !s.hasEntry(l.Index, l.Term) {
			return
		}

		sent.PrevLogEntry = l.Index
		sent.PrevLogTerm = l.Term
		sent.Entries = sent.Entries[1:]
	}
}

// hasEntry reports whether the log has an entry with that index and term.
func (s *Store) hasEntry(index, term uint64) bool {
	var entry raft.Log
	return s.cache.GetLog(index, &entry) == nil && entry.Term == term
}

// knowsNewerTerm reports whether this member has seen a newer term than that of a message. Only a
// leader of the newest term is certain to have everything that snapshots cover.
func (s *Store) knowsNewerTerm(term uint64) bool {
	current, err := s.guard.stableStore.GetUint64([]byte("CurrentTerm"))
	unreadable := err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound)
	return unreadable || current > term
}
