package run

import "time"

// Progress says how much of a run is done. Managers keep it in memory; it is not part of the state.
type Progress struct {
	Run        string `cbor:"run"` // id of the backup or job
	Node       string `cbor:"node"`
	Attempt    int32  `cbor:"attempt"`
	Phase      string `cbor:"phase"`
	Files      int64  `cbor:"files"`
	Bytes      int64  `cbor:"bytes"`
	TotalFiles int64  `cbor:"total_files"` // 0 while unknown
	TotalBytes int64  `cbor:"total_bytes"`
	Uploaded   int64  `cbor:"uploaded"`
	Errors     int64  `cbor:"errors"`
	Rate       int64  `cbor:"rate"` // bytes a second
	ETA        int64  `cbor:"eta"`  // seconds; 0 while unknown
	Item       string `cbor:"item,omitempty"`

	// Only in the [WaitingPhase]:
	Stalled time.Duration `cbor:"stalled,omitempty"` // time without progress; 0 if the wait is planned
	Storage string        `cbor:"storage,omitempty"` // address of the storage that it waits for, if any
}

// WaitingPhase is the phase of a run that is stalled. Its item says what it waits for.
const WaitingPhase = "waiting"

// StalledReason begins the reason of an attempt that was interrupted so that another node gets the run.
const StalledReason = "it made no progress"

// MaxMoves is how often a backup moves on because its source hangs. If it hangs on all nodes, the last
// one waits for it.
const MaxMoves = 2
