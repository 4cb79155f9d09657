package command

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Tick advances the time of an idle cluster, so that the next leader can tell idle time from a
// step.
type Tick struct{}

// Apply implements [fsm.Command].
func (*Tick) Apply(*fsm.Tx) (string, error) { return fsm.ClockSetting, nil }

// SkipTime records that the time has advanced although no leader saw it pass. It comes before the
// first other entry with the new time.
type SkipTime struct {
	Step time.Duration `cbor:"step"`
}

// Apply implements [fsm.Command].
func (c *SkipTime) Apply(tx *fsm.Tx) (string, error) {
	if c.Step <= 0 {
		return "", fsm.InvalidField("step", "must be positive")
	}

	tx.SetClusterObject()
	tx.PutClock(tx.Clock().AfterStep(c.Step, tx.At))
	tx.Detail = fmt.Sprintf("from %s to %s", tx.At.Add(-c.Step), tx.At)

	return fsm.ClockSetting, nil
}

// UnskipTime takes the cluster's time back to the leader's clock, if the difference was skipped.
// That needs no witness, because nobody has ever confirmed the later time.
type UnskipTime struct{}

// CanUnskip reports whether the cluster's time at is ahead of now only by skipped time.
func CanUnskip(c fsm.Clock, at, now table.Time) bool {
	ahead := at.Sub(now)
	return ahead > fsm.MaxClockSkew && ahead <= c.Skipped+fsm.MaxClockSkew
}

// Apply implements [fsm.Command].
func (*UnskipTime) Apply(tx *fsm.Tx) (string, error) {
	clock := tx.Clock()
	if !CanUnskip(clock, tx.At, tx.LeaderTime) {
		return "", fsm.Errorf(fsm.Conflict, "the cluster's time is not ahead by skipped time")
	}

	clock.Skipped = max(0, clock.Skipped-tx.At.Sub(tx.LeaderTime))
	clock.Before, clock.StepAt = min(clock.Before, tx.LeaderTime), tx.LeaderTime
	takeBack(tx)
	tx.PutClock(clock)

	return fsm.ClockSetting, nil
}

// ConfirmTime declares the leader's clock to be right. It confirms skipped time, and takes the
// cluster's time back if that is ahead.
type ConfirmTime struct {
	Time table.Time `cbor:"time"` // by the clock of the person or the machines that confirm it
}

// Apply refuses a time that differs from the leader's clock.
func (c *ConfirmTime) Apply(tx *fsm.Tx) (string, error) {
	differs := c.Time.Time().Sub(tx.LeaderTime.Time()).Abs() > fsm.MaxClockSkew
	if differs && tx.GrantedAuditRow == nil { // an approval comes later than its request
		return "", fsm.Errorf(fsm.Conflict,
			"the leader's clock shows %s, but yours shows %s; set the clock that is wrong, and try again",
			tx.LeaderTime, c.Time)
	}

	tx.SetClusterObject()
	tx.Detail = "it is " + tx.LeaderTime.String()
	if tx.IsAhead() {
		takeBack(tx)
	}

	tx.PutClock(fsm.Clock{})
	return fsm.ClockSetting, nil
}

func takeBack(tx *fsm.Tx) {
	tx.SetClusterObject()
	tx.Detail = fmt.Sprintf("back from %s to %s", tx.At, tx.LeaderTime)
	tx.TakeTimeBack()
}
