package catalog

import (
	"fmt"

	"bcm/fsm/table"
)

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

// ProtectionReason returns what protects the backup at a moment, "" when nothing does.
func (p *Protection) ProtectionReason(at table.Time) string {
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
