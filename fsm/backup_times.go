package fsm

import "time"

// Times say for how long each of four things has held up a backup. Those of its readers are added up.
type Times struct {
	Source  time.Duration `cbor:"source,omitempty"`
	CPU     time.Duration `cbor:"cpu,omitempty"`
	Limit   time.Duration `cbor:"limit,omitempty"`
	Storage time.Duration `cbor:"storage,omitempty"`
}

// Add adds more to t.
func (t *Times) Add(more Times) {
	t.Source += more.Source
	t.CPU += more.CPU
	t.Limit += more.Limit
	t.Storage += more.Storage
}
