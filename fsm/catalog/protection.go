package catalog

import (
	"fmt"
	"time"

	"bcm/fsm/options"
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// Kept says whether a backup is kept, and why.
type Kept struct {
	Backup  *Backup
	Keep    bool
	Reasons []string // such as "daily 3 of 7"; empty when the backup is not kept
}

// Keep says for each good backup of a task, the newest first, whether a retention keeps it at
// a moment; see [options.Retention.Keep].
func Keep(r options.Retention, newestFirst []*Backup, zone *time.Location, at table.Time) []Kept {
	seen := make([]options.Candidate, len(newestFirst))
	for i, b := range newestFirst {
		seen[i] = options.Candidate{
			StartedAt: b.StartedAt.Time(),
			Complete:  b.Status == run.Succeeded,
			Anomaly:   b.Anomaly != "",
			Protected: b.IsProtected(at),
		}
	}

	kept := make([]Kept, len(newestFirst))
	for i, reasons := range r.Keep(seen, zone, at.Time()) {
		kept[i] = Kept{newestFirst[i], len(reasons) > 0, reasons}
	}

	return kept
}

// IsGood reports whether the backup has stored data and was not deleted.
func (b *Backup) IsGood() bool {
	return b.Snapshot != "" && (b.Status == run.Succeeded || b.Status == run.Warning)
}

// Protection keeps a backup from being deleted, automatically or by people.
type Protection struct {
	Pinned bool  `cbor:"pinned,omitempty"` // it never expires
	Hold   *Hold `cbor:"hold,omitempty"`   // it stays until a given time
}

// Hold keeps a backup until a given time, for a reason.
type Hold struct {
	Until  table.Time `cbor:"until"`
	Reason string     `cbor:"reason"`
	By     string     `cbor:"by"` // who set it
}

// IsProtected returns what protects the backup at a moment, "" when nothing does.
func (p *Protection) IsProtected(at table.Time) string {
	switch {
	case p.Pinned:
		return "pinned"
	case p.Hold != nil && p.Hold.Until > at:
		return fmt.Sprintf("on hold until %s by %s (%s)", p.Hold.Until, p.Hold.By, p.Hold.Reason)
	}

	return ""
}

// IsWeaker reports whether p protects a backup less than before does, at a moment.
func (p *Protection) IsWeaker(before *Protection, at table.Time) bool {
	if p.Pinned {
		return false
	}
	if before.Pinned {
		return true
	}

	return before.Hold != nil && before.Hold.Until > at && (p.Hold == nil || p.Hold.Until < before.Hold.Until)
}
