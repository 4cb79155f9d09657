package backup

import (
	"context"
	"errors"
)

// ErrOtherFiles is the error of a reader that doesn't see the same source or target as the node
// that divided the run. The part goes to another reader, and this one gets no more parts of the run.
var ErrOtherFiles = errors.New("this node does not see the same files")

// Division lets a backup, a restore or a verification spread its work over other nodes, the readers.
// The run's own node is one of them.
type Division struct {
	// Readers is how many nodes may work on the run at once. It is at least 2.
	Readers int
	// Auto leaves it to the engine whether the run is large enough to be divided.
	Auto bool
	// Parts passes the work to the readers.
	Parts Parts
	// Explain records one sentence for the user on why the run is divided, or why it isn't.
	Explain func(reason string)
}

// Parts are the parts of one attempt of a run. The cluster gives each to the next free reader, in
// the order of their numbers, and to another one if that reader is lost. Parts end with the attempt.
type Parts interface {
	// Add adds parts. Their numbers start at 1 and are not used twice.
	Add(ctx context.Context, parts ...Part) error
	// Stop asks for a part to end early and to keep what it has done.
	Stop(ctx context.Context, number int) error
	// Next waits until another part has ended. It returns each part once, and only after its reader
	// has stopped or was given up.
	Next(ctx context.Context) (PartResult, error)
}

// Part is a piece of the work of a run.
type Part struct {
	Number       int
	Name         string // for people, such as "projects/2024"
	Files, Bytes int64  // estimated; 0 if unknown

	// Spec tells the reader's engine which files belong to the part. It only narrows the run: the
	// source, the target and all options come from the cluster.
	Spec []byte

	Reason string // why the part repeats the work of an earlier one, if it does
	NotOn  string // ID of a node that must not get the part
}

// PartResult is how a part has ended.
type PartResult struct {
	Number  int
	Node    string // ID of the reader of the last attempt; empty if there was none
	Failure string // why the part is not complete; empty if it is

	Files, Bytes       int64
	NewFiles, NewBytes int64 // of a backup

	Data []byte // from the reader's engine to that of the run, at most [fsm.MaxPartData] bytes
}

// RunParts adds parts with the numbers 1 to len(parts), and returns the results of all that have
// ended. Some are missing if ctx has ended or the cluster can't be asked. The caller must do their
// work itself, and must expect that their readers are still running.
func (d *Division) RunParts(ctx context.Context, parts []Part) []PartResult {
	var results []PartResult
	err := d.Parts.Add(ctx, parts...)

	for err == nil && len(results) < len(parts) {
		var result PartResult
		if result, err = d.Parts.Next(ctx); err == nil {
			results = append(results, result)
		}
	}

	if err != nil && ctx.Err() == nil {
		d.Explain("The run's own node did the work, because the parts could not be run: " + err.Error() + ".")
	}

	return results
}
