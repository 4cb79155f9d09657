package calendar

import (
	"sync"
	"time"
)

// zones has the time zones that were looked up, by name.
var zones sync.Map

// ZoneNamed returns a time zone by its name. Each is read from disk only once, because
// plans ask for the zones of all schedules and tasks.
func ZoneNamed(name string) (*time.Location, error) {
	if zone, ok := zones.Load(name); ok {
		return zone.(*time.Location), nil //nolint:forcetypeassert // the map has no other values
	}

	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, err
	}

	zones.Store(name, zone)
	return zone, nil
}
