package catalog

import (
	"bcm/fsm/table"
	"bcm/fsm/warninglist"
)

// Warnings are the warnings and the other output of a run. They have a table of their own
// because few runs have any, which keeps the rows of backups small.
type Warnings struct {
	table.Meta          // ID is that of the backup or job
	Texts      []string `cbor:"texts"`         // the first ones
	Log        []string `cbor:"log,omitempty"` // other output
}

// Limits on the stored warnings.
const (
	MaxRunsWithWarnings   = 10_000 // the oldest are dropped first
	MaxWarningsPerRun     = 50
	MaxWarningBytes       = 1 << 9
	MaxWarningBytesPerRun = 8 << 10
)

// WarningsSchema describes the table and its indexes.
var WarningsSchema = table.Define(table.Schema[Warnings]{
	Name: "warnings",
	Meta: func(w *Warnings) *table.Meta { return &w.Meta },
})

// NewTable returns an empty table for these rows.
func (*Warnings) NewTable() table.Any { return table.New(WarningsSchema) }

// WarningList has all warnings of a run, each with its path. [Warnings] only has the first
// ones, as texts.
type WarningList struct {
	table.Meta // ID is that of the backup or job
	warninglist.List
}

// Bounds on lists of warnings.
const (
	MaxTotalListBytes = 32 << 20 // bytes of all lists; the oldest are dropped first
	MaxMissingPaths   = 5        // how many missing paths a list names
	minListBytes      = 1 << 10  // a smaller list counts as this size
)

// WarningListSchema describes the table and its indexes.
var WarningListSchema = table.Define(table.Schema[WarningList]{
	Name:  "warning_lists",
	Meta:  func(w *WarningList) *table.Meta { return &w.Meta },
	Since: 3,
})

// NewTable returns an empty table for these rows.
func (*WarningList) NewTable() table.Any { return table.New(WarningListSchema) }

// Size returns how much a list counts towards [MaxTotalListBytes].
func (w *WarningList) Size() int { return max(len(w.Packed), minListBytes) }
