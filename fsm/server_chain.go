package fsm

import (
	"cmp"
	"slices"

	"bcm/fsm/table"
)

// Chain says whether the newest success of a server's task can be restored. An incremental or differential backup
// needs its full backup, and all between them.
type Chain struct {
	// StartAt is the full backup that the newest success needs, or is. It is 0 if the server lists none.
	StartAt table.Time `cbor:"start,omitempty"`
	// ExpiresAt is when the first backup of the chain expires. It is 0 if that is unknown.
	ExpiresAt    table.Time `cbor:"expires,omitempty"`
	UnknownLevel bool       `cbor:"unknown_level,omitempty"` // of the newest success

	// Needs has the times of the newest full or differential backup, and of the incremental ones after it.
	Needs []table.Time `cbor:"needs,omitempty"`
	// MissingAt is the time of such a backup that the server has deleted, or 0.
	MissingAt table.Time `cbor:"missing,omitempty"`

	Levels []LevelRuns  `cbor:"levels,omitempty"` // see [OwnDeadlineLevels]
	Copies []PoolCopies `cbor:"copies,omitempty"`
}

// OwnDeadlineLevels are the levels whose backups an incremental one can't replace.
var OwnDeadlineLevels = []Level{Full, Differential, Copy}

// LevelRuns is what the results say about one level of a task.
type LevelRuns struct {
	Level   Level      `cbor:"level"`
	GoodAt  table.Time `cbor:"good,omitempty"`
	Failure RunFailure `cbor:"failure,omitzero"`
}

// PoolCopies is what the results say about the copies of a task's backups in one media pool.
type PoolCopies struct {
	Pool    string     `cbor:"pool,omitempty"`
	Failure RunFailure `cbor:"failure,omitzero"` // of the newest copy
}

// TaskEvent says at which level a schedule starts a server's task.
type TaskEvent struct {
	Level    Level  `cbor:"level"`
	Schedule string `cbor:"schedule"`
}

// Of returns the runs of a level. The chain may be nil.
func (c *Chain) Of(level Level) LevelRuns {
	for _, runs := range ValueOf(c).Levels {
		if runs.Level == level {
			return runs
		}
	}

	return LevelRuns{Level: level}
}

// After returns the chain with the gap that its earlier state shows, because servers don't list what they have deleted.
// Both may be nil.
func (c *Chain) After(earlier *Chain) *Chain {
	if c == nil || earlier == nil {
		return c
	}

	next := *c
	if len(c.Needs) == 0 { // the list may be empty only for a moment
		next.MissingAt = earlier.MissingAt
		return &next
	}

	suspects := []table.Time{earlier.MissingAt}
	hasSameTimes := len(Without(earlier.Needs, c.Needs)) < len(earlier.Needs) // another time zone shifts them all
	if hasSameTimes {
		suspects = append(suspects, earlier.Needs...)
	}

	for _, at := range Without(suspects, c.Needs) {
		if c.Needs[0] < at && at < c.Needs[len(c.Needs)-1] {
			next.MissingAt = max(next.MissingAt, at)
		}
	}

	return &next
}

// WithoutReplaced returns an earlier chain without the backups whose copies have taken their place in a later one. A
// copy has a slightly different time, so its original would look like a gap. Both may be nil.
func (c *Chain) WithoutReplaced(later *Chain) *Chain {
	if c == nil || later == nil || len(c.Needs) == 0 {
		return c
	}

	rest := *c
	gone := Without(append(slices.Clone(c.Needs), c.MissingAt), append(slices.Clone(later.Needs), 0))
	for _, at := range Without(later.Needs, c.Needs) {
		if at > c.Needs[len(c.Needs)-1] || len(gone) == 0 {
			break
		}

		byDistance := func(a, b table.Time) int { return cmp.Compare(a.Sub(at).Abs(), b.Sub(at).Abs()) }
		nearest := slices.MinFunc(gone, byDistance)
		gone, rest.Needs = Without(gone, []table.Time{nearest}), Without(rest.Needs, []table.Time{nearest})
		if nearest == c.MissingAt {
			rest.MissingAt = 0
		}
	}

	return &rest
}

// Set replaces the runs of a level.
func (c *Chain) Set(runs LevelRuns) {
	c.Levels = slices.Clone(c.Levels)
	i := slices.IndexFunc(c.Levels, func(old LevelRuns) bool { return old.Level == runs.Level })
	if i < 0 {
		c.Levels = append(c.Levels, runs)
	} else {
		c.Levels[i] = runs
	}
}

// CoveredAt returns the newest success that counts for a level: one of that level, or a full backup.
func (c *Chain) CoveredAt(level Level) table.Time { return max(c.Of(level).GoodAt, c.Of(Full).GoodAt) }

// OpenFailure returns the failure of a level, unless a later success counts for that level.
func (c *Chain) OpenFailure(level Level) (RunFailure, bool) {
	failure := c.Of(level).Failure
	return failure, failure.At > c.CoveredAt(level)
}
