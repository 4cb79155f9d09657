package fsm

import (
	"time"

	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// StateCopies says how the cluster keeps copies of its own state on its storages, and how
// the last ones went.
type StateCopies struct {
	// nil until a passphrase is set; without one, there are no copies
	Key           *StateKey     `cbor:"key,omitempty"`
	Every         time.Duration `cbor:"every"`          // 0 means never
	KeepLast      int           `cbor:"keep_last"`      // how many of the newest copies are kept
	KeepDaily     int           `cbor:"keep_daily"`     // for how many days the newest copy of the day is kept
	RehearseEvery time.Duration `cbor:"rehearse_every"` // 0 means never

	Copy       StateCopy         `cbor:"copy"`      // the newest
	Copying    StateCopyAttempts `cbor:"copying"`   // attempts to make the next copy
	Rehearsal  StateRehearsal    `cbor:"rehearsal"` // the last one that was carried out
	Rehearsed  table.Time        `cbor:"rehearsed"` // when a rehearsal last succeeded with this key
	Rehearsing StateCopyAttempts `cbor:"trying"`    // attempts to carry out the next rehearsal

	// Needed is the index of the last change that a copy should soon follow, such as a new node or repository.
	Needed uint64 `cbor:"needed,omitempty" since:"9"`
}

// StateKey encrypts copies of the state.
type StateKey struct {
	Recipient string     `cbor:"recipient"` // the public key
	Identity  []byte     `cbor:"identity"`  // the private key, encrypted with the passphrase
	Secret    []byte     `cbor:"secret"`    // the private key, encrypted with the cluster key for rehearsals
	Since     table.Time `cbor:"since"`
}

// StateCopy is a copy of the state on storages.
type StateCopy struct {
	Name     string     `cbor:"name"` // of the blob
	At       table.Time `cbor:"at"`   // when it was stored
	Index    uint64     `cbor:"index"`
	Bytes    int64      `cbor:"bytes"`
	State    int64      `cbor:"state"`    // size of the state before compression, in bytes
	Storages []string   `cbor:"storages"` // ids
}

// StateRehearsal is the result of recovering a manager from a copy, as a test.
type StateRehearsal struct {
	At      table.Time `cbor:"at"`
	Copy    string     `cbor:"copy"` // name
	CopyAt  table.Time `cbor:"copy_at"`
	Storage string     `cbor:"storage"`         // id of the storage from which the copy was read
	Error   string     `cbor:"error,omitempty"` // "" after a success
}

// StateCopyAttempts says when a copy or a rehearsal is tried next, and why the last attempt failed.
type StateCopyAttempts struct {
	Wanted   bool       `cbor:"wanted"` // a user has requested it
	Failures int        `cbor:"failures"`
	RetryAt  table.Time `cbor:"retry_at"`
	Error    string     `cbor:"error,omitempty"`
}

const (
	// MaxStateCopies is the greatest number of copies that can be kept.
	MaxStateCopies = 1000
	// missedCopiesBeforeAlert is how many copies may be missing before there is an alert.
	missedCopiesBeforeAlert = 3
	// minLateness is how late copies and rehearsals may be in any case before there is an
	// alert.
	minLateness = 3 * time.Hour
	// minCopyPause is the least time between copies for new nodes or repositories. Each MiB of a copy adds a
	// minute, so that many new clients don't fill the storages with copies.
	minCopyPause = 15 * time.Second
)

// DefaultStateCopies returns the settings that apply until somebody changes them.
func DefaultStateCopies() StateCopies {
	return StateCopies{
		Every:         time.Hour,
		KeepLast:      24,
		KeepDaily:     30,
		RehearseEvery: 7 * Day,
	}
}

// CopyDueAt returns when the next copy should be made; false when none should.
func (s *StateCopies) CopyDueAt() (table.Time, bool) {
	switch {
	case s.Key == nil || s.Every == 0 && !s.Copying.Wanted:
		return 0, false
	case s.Copying.Wanted || s.Copy.At < s.Key.Since:
		return s.Copying.RetryAt, true
	}

	every := s.Every
	if s.Needed > s.Copy.Index {
		every = min(every, minCopyPause+time.Duration(s.Copy.Bytes>>20)*time.Minute)
	}

	return max(s.Copy.At.Add(every), s.Copying.RetryAt), true
}

// RehearsalDueAt returns when the next rehearsal should be carried out; false when none
// should.
func (s *StateCopies) RehearsalDueAt() (table.Time, bool) {
	switch {
	case s.Key == nil || s.Copy.At < s.Key.Since || s.RehearseEvery == 0 && !s.Rehearsing.Wanted:
		return 0, false
	case s.Rehearsing.Wanted || s.Rehearsed == 0:
		return s.Rehearsing.RetryAt, true
	}

	return max(s.Rehearsed.Add(s.RehearseEvery), s.Rehearsing.RetryAt), true
}

// CopyLateAt returns when the newest copy becomes too old; false when no copies are
// scheduled.
func (s *StateCopies) CopyLateAt() (table.Time, bool) {
	if s.Key == nil || s.Every == 0 {
		return 0, false
	}
	return max(s.Copy.At, s.Key.Since).Add(max(missedCopiesBeforeAlert*s.Every, minLateness)), true
}

// RehearsalLateAt returns when the next rehearsal becomes overdue; false when none are
// scheduled.
func (s *StateCopies) RehearsalLateAt() (table.Time, bool) {
	if s.Key == nil || s.RehearseEvery == 0 {
		return 0, false
	}
	return max(s.Rehearsed, s.Key.Since).Add(s.RehearseEvery + max(s.RehearseEvery/7, minLateness)), true
}

// Check returns an error when a value is out of range.
func (s *StateCopies) Check() error {
	for _, every := range []struct {
		field string
		d     time.Duration
	}{{"every", s.Every}, {"rehearse_every", s.RehearseEvery}} {
		if every.d != 0 && (every.d < time.Minute || every.d > 365*Day) {
			return InvalidField(every.field, "must be 0 for never, or from 1 minute to 1 year")
		}
	}

	if s.KeepLast < 1 || s.KeepLast > MaxStateCopies {
		return InvalidField("keep_last", "must lie between 1 and %d", MaxStateCopies)
	}
	if s.KeepDaily < 0 || s.KeepDaily > MaxStateCopies {
		return InvalidField("keep_daily", "must lie between 0 and %d", MaxStateCopies)
	}

	return nil
}

// Fail records that an attempt has failed, and when the next one follows.
func (a *StateCopyAttempts) Fail(at table.Time, why string, first, limit time.Duration) {
	a.Failures++
	a.RetryAt = at.Add(backoff.Delay(first, limit, a.Failures))
	a.Error = Truncate(why, MaxMessage)
}
