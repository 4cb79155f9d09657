package divisionapi

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/options"
	"bcm/fsm/readers"
	"bcm/textfile"
)

// Thresholds of the advice.
const (
	// minUndividedTime is how long a run with one reader must take before more are recommended.
	minUndividedTime = 10 * time.Minute
	// fullBandwidth is the share of a bandwidth limit from which the limit determines the duration.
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
	nodes := len(readers.OfRun(r.view.Tables, r.id))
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
		value = strconv.Itoa(min(nodes, options.MaxAutoReaders))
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
		uploaded += readers.ReaderProgress(d, reader, r.reported).Uploaded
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
	case times.readers == options.MaxReaders:
		sentences = append(sentences, fmt.Sprintf("No run can have more than %d readers.", options.MaxReaders))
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
	for _, node := range readers.OfRun(r.view.Tables, r.id) {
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
	return fmt.Sprintf("bcm task update %s --readers %s", textfile.ShellWord(r.task.Name), value)
}
