package postgres

import (
	"testing"

	"bcm/agent/backup/workload"
	"bcm/fsm"
)

func TestSlotWaitsForCopiesWhileItHasRoom(t *testing.T) {
	at := func(server string, position uint64) workload.Cursor {
		return workload.Cursor{Cursor: fsm.Cursor{Identity: server, Position: position}}
	}

	for name, c := range map[string]struct {
		parent, copied workload.Cursor
		flushed, want  position
		wantRisk       bool
	}{
		"all copies have it":    {at("ours", 45), at("ours", 45), 50, 40, false},
		"a copy lags":           {at("ours", 45), at("ours", 25), 70, 20, false},
		"half of the room used": {at("ours", 45), at("ours", 25), 71, 40, true},
		"no copy has anything":  {at("ours", 45), at("", 0), 50, 0, false},
		"another server":        {at("other", 45), at("other", 45), 50, 0, false},
	} {
		b := &backupRun{
			Run:    &workload.Run{Parent: c.parent, Copied: c.copied},
			server: &server{systemID: "ours", segments: 10},
		}

		got := b.droppableBefore(10, c.flushed, 100)
		if got != c.want || (b.cursor.Risk != "") != c.wantRisk {
			t.Errorf("%s: got %d and the risk %q, want %d", name, got, b.cursor.Risk, c.want)
		}
	}
}
