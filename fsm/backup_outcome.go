package fsm

import (
	"bcm/fsm/check"
	"bcm/fsm/table"
	"bcm/fsm/warninglist"
)

// Warnings are the warnings and the other output of a run. They have a table of their own
// because few runs have any, which keeps the rows of backups small.
type Warnings struct {
	Meta           // ID is that of the backup or job
	Texts []string `cbor:"texts"`         // the first ones
	Log   []string `cbor:"log,omitempty"` // other output
}

// Limits on the stored warnings.
const (
	KeepWarnings   = 10_000 // runs; the oldest are dropped first
	maxWarnings    = 50     // of one run
	maxWarning     = 1 << 9 // bytes of one
	maxAllWarnings = 8 << 10
)

var warnings = table.Define(table.Schema[Warnings]{
	Name: "warnings",
	Meta: func(w *Warnings) *Meta { return &w.Meta },
})

func (*Warnings) define() (schema table.AnySchema, commands []kind) { return warnings, nil }

// warn stores the first warnings of a run that has ended, and drops those of an earlier
// attempt.
func (tx *Tx) warn(run string, texts []string) {
	texts = bounded(texts)
	if _, ok := tx.Warnings.Get(run); ok || len(texts) > 0 {
		tx.keepWarnings(&Warnings{Meta: Meta{ID: run}, Texts: texts})
	}
}

// keepOutput stores the other output of a run that has ended.
func (tx *Tx) keepOutput(run string, log []string) {
	if len(log) == 0 {
		return
	}
	w := Warnings{Meta: Meta{ID: run}}
	if old, ok := tx.Warnings.Get(run); ok {
		w = *old
	}
	w.Log = bounded(log)
	tx.keepWarnings(&w)
}

// bounded cuts texts down to what is stored of them.
func bounded(texts []string) (kept []string) {
	size := 0
	for _, text := range texts[:min(len(texts), maxWarnings)] {
		text = check.Truncate(text, maxWarning)
		if size += len(text); size > maxAllWarnings {
			break
		}
		kept = append(kept, text)
	}
	return kept
}

func (tx *Tx) keepWarnings(w *Warnings) {
	put(tx, tx.Warnings, w)
	if tx.Warnings.Len() <= KeepWarnings {
		return
	}
	for oldest := range tx.Warnings.Since(0) {
		drop(tx, tx.Warnings, oldest.ID)
		return
	}
}

// WarningList has all warnings of a run, each with its path. [Warnings] only has the first
// ones, as texts.
type WarningList struct {
	Meta // ID is that of the backup or job
	warninglist.List
}

// Bounds on lists of warnings.
const (
	maxAllPacked = 32 << 20 // bytes of all lists; the oldest are dropped first
	maxMissing   = 5        // paths that are named
	minPacked    = 1 << 10  // bytes; smaller lists count as much
)

var warningLists = table.Define(table.Schema[WarningList]{
	Name:  "warning_lists",
	Meta:  func(w *WarningList) *Meta { return &w.Meta },
	Since: 3,
})

func (*WarningList) define() (schema table.AnySchema, commands []kind) { return warningLists, nil }

// size returns how much a list counts towards [maxAllPacked].
func (w *WarningList) size() int { return max(len(w.Packed), minPacked) }

// listWarnings stores all warnings of a run that has ended, in place of those of an earlier
// attempt.
func (tx *Tx) listWarnings(run string, all *warninglist.List) {
	if all == nil {
		drop(tx, tx.WarningLists, run)
		return
	}
	w := &WarningList{Meta: Meta{ID: run}, List: *all}
	if len(w.Packed) > warninglist.MaxPacked {
		w.Count, w.More, w.Packed = 0, w.Count+w.More, nil
	}
	w.Paths = bounded(w.Paths[:min(len(w.Paths), maxMissing)])
	put(tx, tx.WarningLists, w)
	size := 0
	for kept := range tx.WarningLists.All() {
		size += kept.size()
	}
	var old []string
	for oldest := range tx.WarningLists.Since(0) {
		if size <= maxAllPacked {
			break
		}
		size -= oldest.size()
		old = append(old, oldest.ID)
	}
	for _, id := range old {
		drop(tx, tx.WarningLists, id)
	}
}
