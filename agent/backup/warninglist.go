package backup

import (
	"cmp"
	"slices"
	"sync"
)

// maxListedWarnings is how many warnings are kept; all are counted.
const maxListedWarnings = 100_000

// WarningList collects the warnings of a run. It is safe for concurrent use.
type WarningList struct {
	OnAdd func(Warning) // called for each warning; may be nil

	mu    sync.Mutex
	list  []Warning
	count int64
}

// Add adds a warning about a path.
func (w *WarningList) Add(path, reason string) {
	w.AddWarning(Warning{Path: path, Reason: reason})
}

// AddWarning counts a warning, and keeps it unless the list is full.
func (w *WarningList) AddWarning(warning Warning) {
	if w.OnAdd != nil {
		w.OnAdd(warning)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.count++
	if len(w.list) < maxListedWarnings {
		w.list = append(w.list, warning)
	}
}

// Reset replaces all warnings.
func (w *WarningList) Reset(to []Warning) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list, w.count = slices.Clone(to), int64(len(to))
}

// All returns the warnings sorted by path, and how many there were.
func (w *WarningList) All() ([]Warning, int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	list := slices.Clone(w.list)
	slices.SortStableFunc(list, func(a, b Warning) int { return cmp.Compare(a.Path, b.Path) })
	return list, w.count
}
