package fsm

import (
	"time"

	"bcm/fsm/table"
)

// Headers of the API that help clients to reach managers.
const (
	ManagersHeader = "Bcm-Managers" // in answers to users who are logged in: their addresses
	IndirectHeader = "Bcm-Indirect" // in answers to a client that may not reach advertised addresses
	ServeByHeader  = "Bcm-Serve-By" // in a request: the name of the manager that should answer
)

// DropOutPause is the time without a drop-out that ends a series.
const DropOutPause = 10 * time.Minute

// DropOuts is a series of times at which a node went offline without signing off.
type DropOuts struct {
	Count int        `cbor:"count"`
	First table.Time `cbor:"first"`
	Last  table.Time `cbor:"last"`
}

// LastsAt reports whether the series goes on at a time.
func (d DropOuts) LastsAt(now table.Time) bool { return now.Sub(d.Last) < DropOutPause }

// Add returns the series after a further drop-out.
func (d DropOuts) Add(now table.Time) DropOuts {
	if !d.LastsAt(now) {
		d = DropOuts{First: now}
	}
	return DropOuts{Count: d.Count + 1, First: d.First, Last: now}
}
