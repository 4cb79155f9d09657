package fsm

import "bcm/fsm/table"

// RewindSetting is the name of the setting with the [Witness] that showed last that the state went back.
const RewindSetting = "recovery.rewind"

// Witness names the newest row of the audit trail in some state. A later state without that row has
// gone back, for example with the image of a virtual machine. Its index can't show that, because it
// grows again.
type Witness struct {
	Epoch uint64     `cbor:"epoch,omitempty"`
	Event string     `cbor:"event"` // id
	Trail Trail      `cbor:"trail,omitempty"`
	At    table.Time `cbor:"at"`
}

// Witness returns the witness of this state.
func (t *Tables) Witness() Witness {
	e := t.Events.Last()
	if e == nil {
		return Witness{}
	}

	return Witness{
		Epoch: t.Epoch(),
		Event: e.ID,
		Trail: e.Trail,
		At:    e.CreatedAt,
	}
}

// WentBack reports whether the state lacks changes that another had, and has not been restored or
// recovered on purpose since.
func (t *Tables) WentBack(seen Witness) bool {
	if seen.Epoch != t.Epoch() {
		return seen.Epoch > t.Epoch()
	}
	if e, ok := t.Events.Get(seen.Event); ok {
		return e.CreatedAt != seen.At
	}

	oldest := t.oldestEvent(seen.Trail)
	if oldest == nil && seen.Trail.IsSide() { // it may have expired as a whole
		return ValueOf(t.Events.Last()).CreatedAt.Sub(seen.At) < t.AuditRule().Keep
	}

	return oldest == nil || oldest.ID < seen.Event // otherwise the row may have been dropped for its age
}

// LastRewind returns when the cluster last noticed that its state had gone back, 0 if never, and a time
// up to which changes were lost.
func (t *Tables) LastRewind() (noticed, lostUntil table.Time) {
	s, ok := t.Settings.Get(RewindSetting)
	if !ok {
		return 0, 0
	}

	var seen Witness
	t.readSetting(RewindSetting, &seen)

	return s.UpdatedAt, seen.At
}
