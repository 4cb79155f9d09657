package divisionapi

import (
	"fmt"
	"time"
)

// Thresholds of the estimate, as shares.
const (
	minGain = 0.05 // of the total time, for a further reader to be worthwhile
	maxIdle = 0.4  // of the readers' time; with more, they lack work rather than help
	minEven = 0.8  // of the longest part, for the average one, if the parts count as equal
)

// recordedTimes are the durations of a divided run.
type recordedTimes struct {
	readers int           // at least 1
	total   time.Duration // of the run
	parts   time.Duration // from the start of the first part to the end of the last
	busy    time.Duration // of all readers together
	longest time.Duration // of one part
	count   int           // of the parts

	complete  bool // the run and all its parts have ended
	disturbed bool // parts were repeated, so that time without a result need not have been idle
}

// gain describes how much time a further reader would save at best, and reports whether that is
// worthwhile. It assumes that the work can be shared evenly, and that no reader slows the others.
func (t recordedTimes) gain() (text string, worthwhile bool) {
	const condition = "if the file server and the storage keep up"

	if !t.complete || t.parts <= 0 || t.total <= 0 {
		return fmt.Sprintf("At best, it would shorten the time in parts by %d%%, %s.",
			100/(t.readers+1), condition), true
	}

	readers := time.Duration(t.readers)
	saved := t.busy/readers - t.busy/(readers+1)

	// If each reader had one equal part, the source would be cut into smaller ones for more readers.
	isCutByReaders := t.count == t.readers && share(t.busy/readers, t.longest) >= minEven
	if !isCutByReaders {
		saved = min(saved, t.parts-t.longest)
	}

	idle := 1 - share(t.busy, readers*t.parts)
	serial := share(t.total-t.parts, t.total)

	isIdle := idle > maxIdle && !t.disturbed
	if share(saved, t.total) >= minGain && !isIdle {
		return fmt.Sprintf("At best, it would save %s of %s, %s.",
			durationText(saved), durationText(t.total), condition), true
	}

	var cause string
	switch {
	case serial >= 0.5:
		cause = fmt.Sprintf("one node worked alone before and after the parts, for %.0f%% of the time", 100*serial)
	case !isCutByReaders && share(t.longest, t.parts) >= 0.8:
		cause = fmt.Sprintf("the longest part alone took %s of %s", durationText(t.longest), durationText(t.total))
	case isIdle:
		cause = fmt.Sprintf("the readers were idle for %.0f%% of the time in parts", 100*idle)
	default:
		cause = fmt.Sprintf("it would save less than %.0f%% of the time", 100*minGain)
	}

	return "Little: " + cause + ".", false
}

func share(part, whole time.Duration) float64 { return float64(part) / float64(whole) }

// durationText formats a duration in whole seconds, or in tenths if it is short.
func durationText(d time.Duration) string {
	if d < 10*time.Second {
		return max(d, 100*time.Millisecond).Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}
