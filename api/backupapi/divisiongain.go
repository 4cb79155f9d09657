package backupapi

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/fsm"
)

// This file gives the advice in [FurtherReader]: whether one more reader would make a run faster. It
// estimates that from the run's recorded times, the task's limits, and the nodes that could be readers.

// Thresholds of the advice.
const (
	// minUndividedTime is how long a run with one reader must take before more are recommended.
	minUndividedTime = 10 * time.Minute
	// fullBandwidth is the fraction of a bandwidth limit from which a run is taken to be held back by it.
	fullBandwidth = 0.8
)

const noSpareNode = "No other backup manager could be a reader now."

// furtherReader estimates what one more reader would bring to the run.
func (r *run) furtherReader() FurtherReader {
	switch {
	case r.isDivided():
		return r.furtherReaderOfDivided()
	case r.never != "" || r.division != nil || r.StartedAt == 0:
		return FurtherReader{} // the number of readers is not the obstacle
	}

	return r.furtherReaderOfUndivided()
}

// furtherReaderOfUndivided gives advice for a run that has asked for one reader.
func (r *run) furtherReaderOfUndivided() FurtherReader {
	nodes := len(fsm.ReadersOfRun(r.view.Tables, r.id))
	total := r.totalTime()

	uploaded := r.uploaded
	if progress, ok := r.reported(r.id); ok {
		uploaded = max(uploaded, progress.Uploaded)
	}

	switch {
	case r.task != nil && r.task.Readers.Limit() > 1:
		return FurtherReader{Text: "The task allows several readers by now."}
	case nodes < 2:
		return FurtherReader{Text: noSpareNode}
	case r.usesFullBandwidth(uploaded, total):
		return FurtherReader{Text: "Nothing: one reader already reaches the task's bandwidth limit."}
	}

	sentences := []string{fmt.Sprintf("With more readers, %d backup managers could share this work.", nodes)}
	if r.task != nil {
		sentences[0] = fmt.Sprintf("%d backup managers could share this source, if each has it mounted at "+
			"the same path.", nodes)
	}

	isLong := total >= minUndividedTime
	if !isLong && r.Status.Ended() {
		sentences = append(sentences,
			fmt.Sprintf("This %s took only %s, so the gain would be small.", r.noun, durationText(total)))
	}

	// With auto, a source of medium size would stay undivided.
	value := "auto"
	if isLong {
		value = strconv.Itoa(min(nodes, fsm.MaxAutoReaders))
	}

	return FurtherReader{
		Text:        strings.Join(append(sentences, r.sharedLimits()...), " "),
		Recommended: isLong,
		Command:     r.updateCommand(value),
	}
}

func (r *run) furtherReaderOfDivided() FurtherReader {
	d := r.division
	times := recordedTimes{
		total:    r.totalTime(),
		parts:    r.partsTime(),
		longest:  d.LongestTime,
		count:    d.Parts,
		complete: d.Pending() == 0 && r.Status.Ended(),
	}

	var uploaded int64
	for _, reader := range workingReaders(d) {
		uploaded += fsm.ReaderProgress(d, reader, r.reported).Uploaded
		times.busy += reader.Busy
		times.readers++
	}

	times.readers = min(times.readers, d.Limit) // later readers may have replaced lost ones
	times.disturbed = d.RepeatCount > 0

	switch {
	case times.readers == 0:
		return FurtherReader{}
	case r.usesFullBandwidth(uploaded, times.parts):
		return FurtherReader{Text: "Nothing: the readers together already reach the task's bandwidth limit."}
	}

	gain, worthwhile := times.gain()
	if !worthwhile {
		return FurtherReader{Text: gain}
	}

	var out FurtherReader
	sentences := append([]string{gain}, r.sharedLimits()...)

	switch {
	case r.usableNodes() <= times.readers:
		sentences = append(sentences, noSpareNode)
	case times.readers < d.Requested.Limit():
		sentences = append(sentences, fmt.Sprintf("Up to %d readers are allowed already, but only %d got parts.",
			d.Requested.Limit(), times.readers))
	case times.readers == fsm.MaxReaders:
		sentences = append(sentences, fmt.Sprintf("No run can have more than %d readers.", fsm.MaxReaders))
	default:
		out.Recommended = times.complete
		if r.task != nil && r.task.Readers.Limit() <= times.readers {
			out.Command = r.updateCommand(strconv.Itoa(times.readers + 1))
		}
	}

	out.Text = strings.Join(sentences, " ")
	return out
}

// usableNodes counts the backup managers that could be readers now and that the run has not
// refused.
func (r *run) usableNodes() (count int) {
	for _, node := range fsm.ReadersOfRun(r.view.Tables, r.id) {
		if !r.division.IsRefused(node.ID) {
			count++
		}
	}

	return count
}

// usesFullBandwidth reports whether an upload has nearly reached a limit that applies all day.
func (r *run) usesFullBandwidth(uploaded int64, took time.Duration) bool {
	if r.task == nil || took <= 0 {
		return false
	}

	rate := float64(uploaded) / took.Seconds()
	for _, limit := range r.task.Bandwidth {
		if limit.From == limit.To && rate >= fullBandwidth*float64(limit.Rate) {
			return true
		}
	}

	return false
}

// sharedLimits returns a sentence about each limit of the task that more readers don't raise.
func (r *run) sharedLimits() (sentences []string) {
	if r.task == nil {
		return nil
	}

	if r.task.MaxReads > 0 {
		sentences = append(sentences, fmt.Sprintf("All readers share the task's limit of %s at once, "+
			"so it may have to be raised too.", fsm.Plural(r.task.MaxReads, "read")))
	}
	if len(r.task.Bandwidth) > 0 {
		sentences = append(sentences, "All readers share the task's bandwidth limit.")
	}

	return sentences
}

// updateCommand returns the command that sets the readers of a backup's task, and "" for a job.
func (r *run) updateCommand(value string) string {
	if r.task == nil {
		return ""
	}
	return fmt.Sprintf("bcm task update %s --readers %s", advice.Quote(r.task.Name), advice.Quote(value))
}

// Thresholds of the estimate, as fractions.
const (
	minGain = 0.05 // one more reader must save this much of the total time
	maxIdle = 0.4  // readers that are idle for more of their time have too little work already
	minEven = 0.8  // parts are of equal size if the average one takes this much of the longest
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
	disturbed bool // parts were repeated, so time that seems idle may have gone into failed tries
}

// gain describes how much time an additional reader would save at best, and reports whether that is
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
