package raftstore

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// hookedStore is a log store that calls meanwhile once, while an entry is being read.
type hookedStore struct {
	*raft.InmemStore
	meanwhile func()
}

func (h *hookedStore) GetLog(index uint64, log *raft.Log) error {
	err := h.InmemStore.GetLog(index, log)
	if do := h.meanwhile; do != nil {
		h.meanwhile = nil
		do()
	}

	return err
}

// An entry that is replaced while it is being read must not stay in the cache. Otherwise, this
// member could send it to others later.
func TestLogCacheForgetsReplacedEntries(t *testing.T) {
	cfg := newConfig(t)
	log := &hookedStore{InmemStore: raft.NewInmemStore()}
	c := &logCache{guard: newGuard(cfg, log, log, hclog.NewNullLogger())}
	if err := c.StoreLogs(entries(1, 3)); err != nil {
		t.Fatal(err)
	}

	c.recentWrites.clear() // as after many more entries
	log.meanwhile = func() {
		next := entries(3, 3)
		next[0].Term = 2
		if err := errors.Join(c.DeleteRange(3, 3), c.StoreLogs(next)); err != nil {
			t.Error(err)
		}

		c.recentWrites.clear()
	}

	var before, after raft.Log
	if err := errors.Join(c.GetLog(3, &before), c.GetLog(3, &after)); err != nil {
		t.Fatal(err)
	}
	if before.Term != 1 || after.Term != 2 {
		t.Errorf("after its replacement, entry 3 has term %d", after.Term)
	}
}
