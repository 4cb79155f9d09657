package raftstore

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

// The cache would hide a lost entry until the next start, so the store is opened again.
func TestAcknowledgedEntriesSurviveRestart(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		written := entries(1, 40)
		for _, l := range written {
			l.Data = fmt.Append(nil, "command ", l.Index)
		}

		store := openTestStore(t, cfg)
		for batch := range slices.Chunk(written, 13) {
			storeEntries(t, store, batch)
		}

		if err := store.Close(); err != nil {
			t.Fatal(err)
		}

		store = openTestStore(t, cfg)
		for _, want := range written {
			var got raft.Log
			err := store.Log().GetLog(want.Index, &got)
			if err != nil || got.Type != want.Type || string(got.Data) != string(want.Data) {
				t.Errorf("acknowledged entry %d: got %v %q, %v; want %v %q",
					want.Index, got.Type, got.Data, err, want.Type, want.Data)
			}
		}
	})
}
