package backupapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// This file builds the [Division] that the API shows for a run, from the stored state and the progress that
// the readers report.

// run is a backup or job whose division is shown.
type run struct {
	*fsm.Run
	id, noun string

	view     *fsm.View
	now      table.Time
	reported fsm.ReportedProgress

	division  *fsm.Division // nil unless the latest attempt asked for several readers
	requested fsm.Readers   // used only if division is nil
	never     string        // why no number of readers would divide the run, if that is so

	task     *fsm.Task // of a backup
	uploaded int64     // bytes that a finished backup has written to storage
}

func newRun(c *rest.Call, noun, id string, r *fsm.Run) *run {
	out := &run{
		Run:      r,
		id:       id,
		noun:     noun,
		view:     c.View,
		now:      table.At(c.Now()),
		reported: c.Cluster.Progress,
	}
	if d, ok := c.View.Divisions.Get(id); ok {
		out.division = d
	}

	return out
}

func (r *run) isDivided() bool { return r.division != nil && r.division.Parts > 0 }

func (r *run) show() Division {
	out := Division{
		Divided:          r.isDivided(),
		Reason:           sentence(r.reason()),
		RequestedReaders: model.ShowReaders(r.requested),
		Node:             r.nodeName(r.Node),
		Readers:          []Reader{},
		Refused:          []RefusedReader{},
		Repeated:         []RepeatedPart{},
		FurtherReader:    r.furtherReader(),
	}

	if d := r.division; d != nil {
		out.RequestedReaders = model.ShowReaders(d.Requested)
		out.Node = r.nodeName(d.Node)
		r.addReaders(&out)
	}

	if r.isDivided() {
		r.addParts(&out)
	}

	return out
}

// reason says why the run is divided, or why it isn't.
func (r *run) reason() string {
	d := r.division
	switch {
	case d == nil:
		return cmp.Or(r.never, fsm.WhyNoDivision(r.view.Tables, r.id), "it has not started yet")
	case d.Explanation != "":
		return d.Explanation
	case d.Parts > 0:
		return "several readers are set"
	case d.Open:
		return "its node has not decided yet"
	}

	return "it ended before its node had decided"
}

// sentence capitalises a reason and ends it with a full stop. Only the agents' reasons come in that form.
func sentence(text string) string {
	if text[0] >= 'a' && text[0] <= 'z' {
		text = strings.ToUpper(text[:1]) + text[1:]
	}

	return strings.TrimSuffix(text, ".") + "."
}

func (r *run) addParts(out *Division) {
	d := r.division
	out.Parts = d.Parts
	out.PartsDone = d.Done
	out.PartsFailed = d.Failed

	out.PartsRepeated = d.RepeatCount

	for _, repeat := range d.Repeats {
		out.Repeated = append(out.Repeated, RepeatedPart{
			Number: repeat.Number,
			Name:   repeat.Name,
			Node:   r.nodeName(repeat.Node),
			Reason: repeat.Reason,
		})
	}

	parts := r.partsTime()
	out.Times = &DivisionTimes{
		PartsSeconds:       seconds(parts),
		SerialSeconds:      seconds(r.totalTime() - parts),
		LongestPart:        d.LongestPart,
		LongestPartSeconds: seconds(d.LongestTime),
	}
}

func (r *run) addReaders(out *Division) {
	for _, reader := range workingReaders(r.division) {
		shown := r.showReader(reader)
		out.Readers = append(out.Readers, shown)

		if shown.CurrentPart != nil {
			out.PartsRunning++
		}
	}

	for _, reader := range r.division.Readers {
		if reader.Refused {
			out.Refused = append(out.Refused, RefusedReader{r.nodeName(reader.Node), reader.Reason})
		}
	}

	slices.SortFunc(out.Readers, func(a, b Reader) int { return cmp.Compare(a.Node, b.Node) })
	slices.SortFunc(out.Refused, func(a, b RefusedReader) int { return cmp.Compare(a.Node, b.Node) })
}

// workingReaders returns the readers that have done a part or have one.
func workingReaders(d *fsm.Division) (working []*fsm.Reader) {
	for i, reader := range d.Readers {
		if reader.Parts > 0 || len(reader.Held) > 0 {
			working = append(working, &d.Readers[i])
		}
	}

	return working
}

func (r *run) showReader(reader *fsm.Reader) Reader {
	progress := fsm.ReaderProgress(r.division, reader, r.reported)
	out := Reader{
		Node:  r.nodeName(reader.Node),
		Parts: reader.Parts,
		Files: progress.Files,
		Bytes: progress.Bytes,
		Rate:  progress.Rate,
	}

	busy := reader.Busy
	if part := r.currentPart(reader); part != nil {
		out.CurrentPart = &CurrentPart{
			Number:  part.Number,
			Name:    part.Name,
			Percent: percentDone(part, progress.Files-reader.Done.Files, progress.Bytes-reader.Done.Bytes),
		}

		busy += max(0, r.now.Sub(cmp.Or(part.StartedAt, r.now)))
	} else if busy > 0 {
		out.Rate = int64(float64(out.Bytes) / busy.Seconds())
	}

	out.BusySeconds = seconds(busy)
	return out
}

// currentPart returns the part on which a reader works, or nil.
func (r *run) currentPart(reader *fsm.Reader) *fsm.Part {
	if len(reader.Held) == 0 {
		return nil
	}

	part, _ := r.view.Parts.Get(fsm.PartID(r.id, reader.Held[0]))
	return part
}

// percentDone compares the work on a part with its estimated size. It returns nil without an
// estimate, and never 100, because the estimate may be too low.
func percentDone(part *fsm.Part, files, bytes int64) *int {
	done, total := bytes, part.Bytes
	if total <= 0 {
		done, total = files, part.Files
	}
	if total <= 0 {
		return nil
	}

	return new(int(min(99, 100*float64(done)/float64(total))))
}

// end returns the end of the latest attempt, or the present while it runs.
func (r *run) end() table.Time {
	switch {
	case r.Status.Live():
		return r.now
	case r.FinishedAt == 0 && r.division != nil:
		return r.division.UpdatedAt // the run waits for its next attempt
	}

	return r.FinishedAt
}

// totalTime returns the duration of the latest attempt so far.
func (r *run) totalTime() time.Duration {
	start := r.StartedAt
	if start == 0 && r.isDivided() {
		start = r.division.FirstAddedAt
	}
	if start == 0 {
		return 0
	}

	return max(0, r.end().Sub(start))
}

// partsTime returns how long a divided run has had parts that had not ended.
func (r *run) partsTime() time.Duration {
	end := r.division.LastEndedAt
	if r.division.Pending() > 0 {
		end = r.end()
	}

	return max(0, end.Sub(r.division.FirstAddedAt))
}

func (r *run) nodeName(id string) string {
	if id == "" {
		return ""
	}
	return model.NodeName(r.view, id)
}

func seconds(d time.Duration) float64 { return float64(max(0, d).Milliseconds()) / 1000 }
