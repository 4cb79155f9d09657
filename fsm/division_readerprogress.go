package fsm

import "strings"

// ReportedProgress returns the latest progress that a node has reported under an id, if there is any.
type ReportedProgress func(id string) (Progress, bool)

// DividedProgress returns the progress of a backup or job. While the run waits for its parts, the progress
// includes the work of all readers. If every reader with a part is waiting, as for a storage, the run is
// shown as waiting too.
func DividedProgress(v *View, id string, reported ReportedProgress) (Progress, bool) {
	sum, known := reported(id)
	sum = NameNodes(v, sum)

	d, ok := v.Divisions.Get(id)
	if !ok || !d.Open || d.Parts == 0 {
		return sum, known
	}

	known = known && sum.Attempt == d.Attempt
	if !known && d.Pending() > 0 { // a waiting coordinator may be silent for long
		known = true
		sum = Progress{
			Run:     id,
			Node:    d.Node,
			Attempt: d.Attempt,
			Phase:   PhaseParts,
		}
	}

	if !known || sum.Phase != PhaseParts {
		return sum, known
	}

	var steadySum int64
	for i := range d.Readers {
		p := ReaderProgress(d, &d.Readers[i], reported)
		sum.Files += p.Files
		sum.Bytes += p.Bytes
		sum.Uploaded += p.Uploaded
		sum.Errors += p.Errors

		sum.Rate += p.Rate
		steadySum += steadyRate(&d.Readers[i], p.Rate)

		if sum.Item == "" {
			sum.Item = p.Item
		}
	}

	sum.TotalFiles = total(sum.TotalFiles, d.EstimatedFiles, sum.Files)
	sum.TotalBytes = total(sum.TotalBytes, d.EstimatedBytes, sum.Bytes)

	if p, waits := commonWait(d, reported); waits {
		p = NameNodes(v, p)
		sum.Phase, sum.Item = p.Phase, p.Item
		sum.Stalled = p.Stalled
		steadySum = 0
	}

	sum.ETA = 0
	if steadySum > 0 && sum.TotalBytes > sum.Bytes {
		sum.ETA = (sum.TotalBytes-sum.Bytes)/steadySum + 1
	}

	return sum, true
}

// commonWait reports whether every reader with a part is in [WaitingPhase]. If so, it returns the progress of
// the reader that has waited for the shortest time.
func commonWait(d *Division, reported ReportedProgress) (shortest Progress, waits bool) {
	for _, r := range d.ActiveReaders() {
		p, ok := reported(d.ReaderID(r.Node))
		switch {
		case len(r.Held) == 0:
		case !ok || p.Attempt != r.Attempt || p.Phase != WaitingPhase:
			return Progress{}, false
		case !waits || p.Stalled < shortest.Stalled:
			shortest, waits = p, true
		}
	}

	return shortest, waits
}

// NameNodes adds the names of the nodes to the reason why a run waits. Agents know only addresses.
func NameNodes(v *View, p Progress) Progress {
	if p.Phase != WaitingPhase {
		return p
	}

	for n := range v.Nodes.By("role", RoleStorage) {
		if p.Storage != "" && n.Addresses.Storage == p.Storage {
			p.Item = strings.Replace(p.Item, "at "+p.Storage, n.Name+" at "+p.Storage, 1)
			break
		}
	}

	p.Item = "on " + v.NodeName(p.Node) + ", " + p.Item
	return p
}

// steadyRate returns a working reader's average bytes per second over its finished parts, or current if there
// is no such average. The current rate is bad for estimates: it falls to nearly 0 at the end of each part,
// while the last pack is uploaded.
func steadyRate(r *Reader, current int64) int64 {
	if len(r.Held) == 0 || r.Busy <= 0 || r.Done.Bytes == 0 {
		return current
	}

	return int64(float64(r.Done.Bytes) / r.Busy.Seconds())
}

// total returns the coordinator's total or else the estimate of the parts, but no less than is
// done. It returns 0 if both are unknown.
func total(ofCoordinator, ofParts, done int64) int64 {
	switch {
	case ofCoordinator > 0:
		return max(ofCoordinator, done)
	case ofParts > 0:
		return max(ofParts, done)
	}

	return 0
}

// ReaderProgress returns what a reader has done in all its parts, including the current one. Its
// rate is 0 while it has no part.
func ReaderProgress(d *Division, r *Reader, reported ReportedProgress) Progress {
	sum := Progress{
		Run:      d.ID,
		Node:     r.Node,
		Attempt:  d.Attempt,
		Files:    r.Done.Files,
		Bytes:    r.Done.Bytes,
		Uploaded: r.Done.NewBytes,
	}

	p, ok := reported(d.ReaderID(r.Node))
	if !ok || p.Attempt != r.Attempt || len(r.Held) == 0 {
		return sum
	}

	// Results and progress travel separately, and either may be ahead.
	sum.Files = max(sum.Files, r.DoneBeforeOrder.Files+p.Files)
	sum.Bytes = max(sum.Bytes, r.DoneBeforeOrder.Bytes+p.Bytes)
	sum.Uploaded = max(sum.Uploaded, r.DoneBeforeOrder.NewBytes+p.Uploaded)

	sum.Phase = p.Phase
	sum.Errors = p.Errors
	sum.Rate = p.Rate
	sum.Item = p.Item

	return sum
}
