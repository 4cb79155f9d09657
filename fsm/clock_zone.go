package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// ZoneSetting is the name of the setting that holds a [Zone].
const ZoneSetting = "zone"

// Zone is the time zone in which the days of the history begin. The state has its offsets, because the managers'
// hosts may have different rules for it.
type Zone struct {
	Name    string       `cbor:"name"`
	Offsets []ZoneOffset `cbor:"offsets,omitempty"` // the oldest first, also those of earlier zones
}

// ZoneOffset is the difference to UTC from some time on.
type ZoneOffset struct {
	From   table.Time    `cbor:"from"`
	Offset time.Duration `cbor:"offset"`
}

// NewZone returns a zone with its offsets for the next thirty years.
func NewZone(rules *time.Location, now time.Time) *Zone {
	z := &Zone{Name: rules.String()}
	for at := now.In(rules); !at.IsZero() && at.Year() < now.Year()+30; {
		_, seconds := at.Zone()
		z.Offsets = append(z.Offsets, ZoneOffset{table.At(at), time.Duration(seconds) * time.Second})

		_, end := at.ZoneBounds()
		if !end.IsZero() && !end.After(at) { // on the last day of a leap year
			end = at.Add(Day)
		}
		at = end
	}

	return z
}

// Zone returns the time zone of the grid.
func (t *Tables) Zone() Zone {
	z := Zone{Name: "UTC"}
	if !t.ReplaysBefore(14) {
		t.readSetting(ZoneSetting, &z)
	}

	return z
}

// SetZone changes the zone from now on. Earlier times stay on the days for which they were recorded.
func (tx *Tx) SetZone(z Zone) {
	past := slices.DeleteFunc(tx.Zone().Offsets, func(o ZoneOffset) bool { return o.From > tx.At })
	z.Offsets = append(past, z.Offsets...)
	Put(tx, tx.Settings, &Setting{ID: ZoneSetting, Value: table.MustEncode(z)})
}

// Local returns the date and the time on a clock in the zone, marked as UTC, so that all days are equally long.
func (z Zone) Local(at table.Time) time.Time {
	for _, o := range slices.Backward(z.Offsets) {
		if o.From <= at {
			return at.Time().Add(o.Offset)
		}
	}

	return at.Time()
}
