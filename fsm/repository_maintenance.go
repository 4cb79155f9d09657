package fsm

import "time"

const (
	// Day is the unit of most settings.
	Day = 24 * time.Hour
	// MaxDrillFiles is the greatest number of files in the sample of a restore drill.
	MaxDrillFiles = 1000
)

// MaintenanceSettings says how often stored data is maintained and checked. A duration of zero means
// never.
type MaintenanceSettings struct {
	PruneEvery    time.Duration `cbor:"prune_every"`    // unused data is removed from a repository
	VerifyEvery   time.Duration `cbor:"verify_every"`   // a repository is verified
	VerifyPercent int           `cbor:"verify_percent"` // share of the data that a verification reads
	DrillEvery    time.Duration `cbor:"drill_every"`    // a sample of a task's newest backup is restored
	DrillFiles    int           `cbor:"drill_files"`    // files in such a sample
	ScrubEvery    time.Duration `cbor:"scrub_every"`    // a storage checks all of its data

	NoAutoExtend bool `cbor:"no_auto_extend,omitempty" since:"8"` // only users add volumes to repositories
}

// DefaultMaintenance returns the settings that apply until somebody changes them.
func DefaultMaintenance() MaintenanceSettings {
	return MaintenanceSettings{
		PruneEvery:    Day,
		VerifyEvery:   7 * Day,
		VerifyPercent: 5,
		DrillEvery:    7 * Day,
		DrillFiles:    20,
		ScrubEvery:    7 * Day,
	}
}

// MaintenanceChange has the fields of a [MaintenanceSettings] that should change.
type MaintenanceChange struct {
	PruneEvery    *time.Duration `cbor:"prune_every,omitempty"`
	VerifyEvery   *time.Duration `cbor:"verify_every,omitempty"`
	VerifyPercent *int           `cbor:"verify_percent,omitempty"`
	DrillEvery    *time.Duration `cbor:"drill_every,omitempty"`
	DrillFiles    *int           `cbor:"drill_files,omitempty"`
	ScrubEvery    *time.Duration `cbor:"scrub_every,omitempty"`
	NoAutoExtend  *bool          `cbor:"no_auto_extend,omitempty" since:"8"`
}

// Apply changes the settings in m and validates them.
func (c *MaintenanceChange) Apply(m *MaintenanceSettings) error {
	SetIfGiven(&m.PruneEvery, c.PruneEvery)
	SetIfGiven(&m.VerifyEvery, c.VerifyEvery)
	SetIfGiven(&m.VerifyPercent, c.VerifyPercent)
	SetIfGiven(&m.DrillEvery, c.DrillEvery)
	SetIfGiven(&m.DrillFiles, c.DrillFiles)
	SetIfGiven(&m.ScrubEvery, c.ScrubEvery)
	SetIfGiven(&m.NoAutoExtend, c.NoAutoExtend)

	return m.check()
}

func (m *MaintenanceSettings) check() error {
	for _, every := range []struct {
		field string
		d     time.Duration
	}{
		{"prune_every", m.PruneEvery},
		{"verify_every", m.VerifyEvery},
		{"drill_every", m.DrillEvery},
		{"scrub_every", m.ScrubEvery},
	} {
		d := every.d
		if d != 0 && (d < time.Minute || d > 10*365*Day) {
			return InvalidField(every.field, "must be 0 for never, or from 1 minute to 10 years")
		}
	}

	if m.VerifyPercent < 0 || m.VerifyPercent > 100 {
		return InvalidField("verify_percent", "must lie between 0 and 100")
	}
	if m.DrillFiles < 1 || m.DrillFiles > MaxDrillFiles {
		return InvalidField("drill_files", "must lie between 1 and %d", MaxDrillFiles)
	}

	return nil
}

// AuditRule says how long the audit trail is kept.
type AuditRule struct {
	Keep time.Duration `cbor:"keep"` // for the actions of people
}

// Check returns an error when the time is out of range.
func (r *AuditRule) Check() error {
	if r.Keep < 7*Day || r.Keep > 10*365*Day {
		return InvalidField("audit.keep", "must lie between 7 days and 10 years")
	}
	return nil
}
