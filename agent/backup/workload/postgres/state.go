package postgres

import (
	"fmt"
	"strconv"

	"bcm/agent/backup/workload"
	"bcm/fsm"
	"bcm/fsm/table"
)

// The folders of a snapshot.
const (
	dataDir        = "data"
	tablespacesDir = "tablespaces"
	logDir         = "wal"
	previousDir    = "previous"
)

// position is a place in the log, which PostgreSQL calls an LSN.
type position uint64

func (p position) String() string { return fmt.Sprintf("%X/%X", uint32(p>>32), uint32(p)) }

// parsePosition returns 0 for NULL.
func parsePosition(text string) position {
	var high, low uint64
	_, _ = fmt.Sscanf(text, "%X/%X", &high, &low)

	return position(high<<32 | low)
}

// parseNumber returns 0 for NULL.
func parseNumber(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// segmentSize is the size of the files of a log.
type segmentSize uint64

func (s segmentSize) start(p position) position { return p - p%position(s) }

// suffix returns the name of the segment with a position, without the timeline before it. Suffixes sort in order.
func (s segmentSize) suffix(p position) string {
	return fmt.Sprintf("%08X%08X", uint32(p>>32), uint32(p)/uint32(s))
}

// name returns the name of the file with a position.
func (s segmentSize) name(timeline int64, p position) string {
	return fmt.Sprintf("%08X%s", timeline, s.suffix(p))
}

// state is a stored format; see [workload.Cursor].
type state struct {
	Base     base  `json:"base"`
	Previous *base `json:"previous,omitempty"`
	Log      tail  `json:"log"`

	BaseFailure string `json:"base_failure,omitempty"`
	Server      string `json:"server,omitempty"` // the address that was read
	Slot        string `json:"slot,omitempty"`

	SwitchedAt table.Time `json:"switched_at,omitempty"` // the last marker on the timeline before, in this history
	Repeated   fsm.Spans  `json:"repeated,omitempty"`    // see [fsm.Cursor]
}

// base describes a copy of the server's files. Its times are the server's.
type base struct {
	Start       position          `json:"start"`
	Timeline    int64             `json:"timeline"`
	Began       table.Time        `json:"began"`
	Ended       table.Time        `json:"ended"` // it can't be restored to an earlier time
	Bytes       int64             `json:"bytes"`
	Owner       workload.Owner    `json:"owner"`
	Tablespaces map[string]string `json:"tablespaces,omitempty"` // their folders on the server, by ID

	Damage      []string `json:"damage,omitempty"`       // the files with pages whose checksums are wrong
	MaxPrepared uint32   `json:"max_prepared,omitempty"` // the highest max_prepared_transactions since
}

// tail is the end of the stored log. A recovery fails unless a commit follows its target, so each backup commits
// a marker.
type tail struct {
	Timeline int64      `json:"timeline"`
	Marker   position   `json:"marker"`
	At       table.Time `json:"at"`  // just before the commit of the marker
	End      position   `json:"end"` // after that commit
	Sum      []byte     `json:"sum"` // SHA-256, from the start of the marker's segment to the end
}

func (s *state) covers() fsm.Span {
	if s.Previous != nil {
		return fsm.Span{From: s.Previous.Ended, To: s.Log.At}
	}
	return fsm.Span{From: s.Base.Ended, To: s.Log.At}
}
