package fsm

import (
	"time"

	"bcm/fsm/table"
)

const (
	// ClockSetting is the name of the setting that holds a [Clock].
	ClockSetting = "cluster.clock"

	// MaxClockSkew is how far two clocks may differ and still agree.
	MaxClockSkew = 5 * time.Minute
	// MaxSkipped is how much time may be skipped before the cluster's time needs a confirmation.
	MaxSkipped = time.Hour
)

// ClockFault describes a node's clock that is ahead of the right time by offset.
func ClockFault(offset time.Duration) string {
	if offset < 0 {
		return "its clock is " + RoughDuration(-offset) + " behind"
	}
	return "its clock is " + RoughDuration(offset) + " ahead"
}

// RoughDuration returns a duration in whole minutes, hours or days.
func RoughDuration(d time.Duration) string {
	unit, name := time.Minute, "minute"
	switch {
	case d > 47*time.Hour:
		unit, name = 24*time.Hour, "day"
	case d > 115*time.Minute:
		unit, name = time.Hour, "hour"
	}

	return Plural(int(d.Round(unit)/unit), name)
}

// Clock records the time that the cluster has skipped: no leader saw it pass. A clock that was set
// forward and a time in which the managers were off look the same.
type Clock struct {
	Skipped time.Duration `cbor:"skipped"`
	Before  table.Time    `cbor:"before"`  // the cluster's time before the step that exceeded [MaxSkipped]
	StepAt  table.Time    `cbor:"step_at"` // the cluster's time after the last step
}

// Unconfirmed reports whether so much time was skipped that the new time needs a confirmation.
func (c Clock) Unconfirmed() bool { return c.Skipped > MaxSkipped }

// AfterStep returns the clock after a step that has led to a time. Small steps add up. Each day
// without a step forgives an hour of them, so that ordinary restarts never need a confirmation.
func (c Clock) AfterStep(step time.Duration, to table.Time) Clock {
	if !c.Unconfirmed() {
		c.Before = to.Add(-step)
		c.Skipped = max(0, c.Skipped-max(0, c.Before.Sub(c.StepAt))/24)
	}

	c.Skipped += step
	c.StepAt = to
	return c
}

// Clock returns how much time the cluster has skipped since its time was last confirmed.
func (t *Tables) Clock() Clock {
	var c Clock
	t.readSetting(ClockSetting, &c)
	return c
}

// PutClock stores how much time the cluster has skipped.
func (tx *Tx) PutClock(c Clock) {
	Put(tx, tx.Settings, &Setting{table.Meta{ID: ClockSetting}, table.MustEncode(c)})
}

// IsAheadOf reports whether the cluster's time is in the future of a clock.
func (v *View) IsAheadOf(now table.Time) bool { return v.At.Sub(now) > MaxClockSkew }

// TimeIsSure reports whether things may be deleted or ended because of the time on a clock.
func (v *View) TimeIsSure(now table.Time) bool { return !v.IsAheadOf(now) && !v.Clock().Unconfirmed() }

// SureTime returns the latest time that has certainly come. Commands use it instead of At whenever
// a time lets them delete something or end a protection.
func (tx *Tx) SureTime() table.Time {
	sure := tx.At
	if tx.IsAhead() && !tx.ReplaysBefore(9) {
		sure = tx.LeaderTime
	}
	if c := tx.Clock(); c.Unconfirmed() {
		sure = min(sure, c.Before)
	}

	return sure
}

// IsAhead reports whether the cluster's time is in the future of the leader's clock.
func (tx *Tx) IsAhead() bool { return tx.At.Sub(tx.LeaderTime) > MaxClockSkew }
