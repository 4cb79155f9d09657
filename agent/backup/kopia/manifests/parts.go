package manifests

import (
	"time"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/cut"
)

// Tags of divided backups.
const (
	tagFrom = "bcm-from" // of a part: the limits of its range of paths
	tagTo   = "bcm-to"
	// TagFileRange identifies the state of a file, and the range of it, that a part has stored.
	TagFileRange = "bcm-range"
	tagWork      = "bcm-work" // of the joined backup: how long its nodes have read, added up
)

// partReason is why the snapshot of a part is incomplete, and the name of its pin.
const partReason = "part"

// SetRange stores the range of a part in its tags.
func SetRange(tags map[string]string, r cut.Range) { tags[tagFrom], tags[tagTo] = r.From, r.To }

// Range returns the paths that a snapshot can have: all, unless it is that of a part.
func Range(m *snapshot.Manifest) cut.Range {
	return cut.Range{From: m.Tags[tagFrom], To: m.Tags[tagTo]}
}

// SetWork stores in the tags of a divided backup how long its nodes have read.
func SetWork(tags map[string]string, work time.Duration) { tags[tagWork] = work.String() }

// Work returns how long the nodes of a backup have read, added up, and whether it was divided.
func Work(m *snapshot.Manifest) (work time.Duration, divided bool) {
	if work, err := time.ParseDuration(m.Tags[tagWork]); err == nil {
		return work, true
	}
	return m.EndTime.Sub(m.StartTime), false
}

// MarkAsPart makes a snapshot incomplete. It also pins it: at each checkpoint, kopia deletes the
// incomplete snapshots of the source that began some hours earlier, including those of other parts.
func MarkAsPart(m *snapshot.Manifest) {
	m.IncompleteReason = partReason
	m.Pins = []string{partReason}

	if m.RootEntry != nil && m.RootEntry.DirSummary != nil {
		m.RootEntry.DirSummary.IncompleteReason = partReason
	}
}
