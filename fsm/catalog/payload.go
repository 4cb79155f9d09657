package catalog

import (
	"slices"

	"bcm/fsm/options"
	"bcm/fsm/remote"
	"bcm/fsm/result"
	"bcm/fsm/setting"
	"bcm/fsm/table"
)

// CopyPayload has the fields that only copies of repositories need.
type CopyPayload struct {
	Trim   Trim `cbor:"trim,omitempty"`
	Repair bool `cbor:"repair,omitempty"` // it only brings back what its storage has lost
}

// Trim is what a copy does with blobs that its source no longer has.
type Trim = options.Trim

// The ways to trim.
const (
	TrimNone    = options.TrimNone
	TrimBounded = options.TrimBounded
	TrimAll     = options.TrimAll
)

// DrillPayload is what only restore drills have.
type DrillPayload struct {
	Files  int            `cbor:"files,omitempty"` // in the sample
	Report *result.Report `cbor:"report,omitempty"`
}

const (
	// MaxProof bounds a report's certificate and signature together, in bytes.
	MaxProof = 8 << 10
	// KeepReports is how long the reports of drills are kept.
	KeepReports = 400 * setting.Day
)

// RestorePayload is what only restores have.
type RestorePayload struct {
	Restore options.Restore `cbor:"restore"`
	AsOf    table.Time      `cbor:"as_of,omitempty"` // the repository is read as it was then; 0 means as it is now
	Changes []result.Change `cbor:"changes,omitempty"`
}

// ScrubPayload has the fields that only scrubs need.
type ScrubPayload struct {
	GiveUp bool `cbor:"give_up,omitempty"` // checks only the lost blobs, and no longer expects those that stay lost
}

// VerifyPayload is what only verifications have.
type VerifyPayload struct {
	Percent int      `cbor:"percent,omitempty"` // of the data that is read
	Hit     []string `cbor:"hit,omitempty"`     // the first damaged snapshots
}

// CertifyPayload is what only installations of certificates have.
type CertifyPayload struct {
	Certificate string `cbor:"certificate,omitempty"` // id
}

// LaunchPayload is what only launches have.
type LaunchPayload struct {
	Launch *Launch `cbor:"launch,omitempty"`
}

// Launch is a task that a SEP sesam server should run.
type Launch struct {
	Task  string        `cbor:"task"` // its name on the server
	Level options.Level `cbor:"level"`
}

// SyncPayload is what only syncs have.
type SyncPayload struct {
	Revision uint64        `cbor:"revision,omitempty"` // that the server gets
	Steps    []remote.Step `cbor:"steps,omitempty"`
}

// DropSecrets removes the secrets from an order to a server.
func (p *SyncPayload) DropSecrets() {
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		p.Steps[i].Sealed = nil
	}
}
