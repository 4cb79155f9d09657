package backupapi

import (
	"bcm/api/model"
	"bcm/fsm"
)

// DivisionSummary counts the parts and readers of a divided run.
type DivisionSummary struct {
	// Number of all parts; it grows if parts are split or repeated
	Parts int `json:"parts"`

	PartsDone int `json:"parts_done"`

	// Number of nodes that have worked on parts
	Readers int `json:"readers"`
}

// SummariseDivision returns the summary of the backup or job with an id, nil unless it is divided.
func SummariseDivision(v *fsm.View, id string) *DivisionSummary {
	d, ok := v.Divisions.Get(id)
	if !ok || d.Parts == 0 {
		return nil
	}

	return &DivisionSummary{
		Parts:     d.Parts,
		PartsDone: d.Done,
		Readers:   len(workingReaders(d)),
	}
}

// Division describes how the latest attempt of a run is divided among readers, or why it isn't.
type Division struct {
	// Of a backup that has ended, and has taken a second or more
	Bottleneck *Bottleneck `json:"bottleneck,omitempty"`

	Divided bool `json:"divided"`

	// Reason why the run is divided, or why it isn't
	Reason string `json:"reason"`

	// Readers that the task or the request allows
	RequestedReaders model.Readers `json:"requested_readers"`

	// Name of the run's own node, which cuts the parts and joins them
	Node string `json:"node"`

	// Number of all parts; it grows if parts are split or repeated
	Parts int `json:"parts"`

	PartsDone    int `json:"parts_done"`
	PartsRunning int `json:"parts_running"`

	// Number of parts that no reader could complete; the run's own node does their work
	PartsFailed int `json:"parts_failed"`

	// Number of times that the work of a part was repeated
	PartsRepeated int `json:"parts_repeated"`

	// Nodes that have worked on parts, by name
	Readers []Reader `json:"readers"`

	// Nodes that get no more parts of the run, by name
	Refused []RefusedReader `json:"refused"`

	// The first repeated parts, oldest first
	Repeated []RepeatedPart `json:"repeated"`

	// Durations of the steps so far; only if the run is divided
	Times *DivisionTimes `json:"times,omitempty"`

	FurtherReader FurtherReader `json:"further_reader"`
}

// Reader is the work of one node on the parts of a run.
type Reader struct {
	// Name of the node
	Node string `json:"node"`

	// Number of parts that it has done
	Parts int `json:"parts"`

	// Files so far, including those of the current part
	Files int64 `json:"files"`

	// Bytes so far, including those of the current part
	Bytes int64 `json:"bytes"`

	// Bytes per second: the current rate while it has a part, otherwise the average
	Rate int64 `json:"rate"`

	// Time that it has spent on parts
	BusySeconds float64 `json:"busy_seconds"`

	// Only while it has a part
	CurrentPart *CurrentPart `json:"current_part,omitempty"`
}

// CurrentPart is the part on which a reader works.
type CurrentPart struct {
	Number int    `json:"number"`
	Name   string `json:"name" example:"projects/2024"`

	// Estimated percentage done; absent if the size of the part is unknown
	Percent *int `json:"percent,omitempty"`
}

// RefusedReader is a node that gets no more parts of a run.
type RefusedReader struct {
	// Name of the node
	Node string `json:"node"`

	Reason string `json:"reason"`
}

// RepeatedPart is a part whose work was done again.
type RepeatedPart struct {
	Number int    `json:"number"`
	Name   string `json:"name"`

	// Name of the earlier reader; empty if it is unknown
	Node string `json:"node"`

	Reason string `json:"reason"`
}

// DivisionTimes are the durations of the steps of a divided run.
type DivisionTimes struct {
	// Time from the start of the first part to the end of the last one
	PartsSeconds float64 `json:"parts_seconds"`

	// Time before and after the parts, in which the run's own node worked alone
	SerialSeconds float64 `json:"serial_seconds"`

	// Name of the part that took longest; empty until one is done
	LongestPart string `json:"longest_part"`

	LongestPartSeconds float64 `json:"longest_part_seconds"`
}

// FurtherReader is an estimate of what one more reader would bring.
type FurtherReader struct {
	// The estimate in sentences; empty if no number of readers would divide the run
	Text string `json:"text"`

	// Whether more readers are available and promise a clear gain
	Recommended bool `json:"recommended"`

	// Command that gives the task more readers
	Command string `json:"command,omitempty" example:"bcm task update nas --readers 5"`
}
