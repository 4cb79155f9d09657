package sesamsync

import (
	"bcm/fsm"
	"bcm/fsm/sesamstate"
)

// Revision returns the revision of what managed servers should have.
func Revision(t *fsm.Tables) uint64 { return t.Counter(sesamstate.SyncRevision) }
