package maintenance

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
)

const (
	// A scrub reads 1/sampleDivisor of the data, so weekly scrubs read all of it in about a year.
	sampleDivisor = 50
	// leastSampleBytes is the minimum size of a sample. Downloading that much costs almost nothing.
	leastSampleBytes = 64 << 20

	saveScrubEvery = 10 * time.Second
)

// scrubState is the saved progress of a namespace's scrubs.
type scrubState struct {
	// SampledUpTo is the last name of the last complete sample. The next sample begins after it.
	SampledUpTo string `json:"sampled_up_to,omitempty"`

	// These fields describe an unfinished scrub.
	RunID   string              `json:"run,omitempty"`
	Full    bool                `json:"full,omitempty"`
	After   string              `json:"after,omitempty"` // last name that was checked
	Wrapped bool                `json:"wrapped,omitempty"`
	Report  backend.ScrubReport `json:"report,omitzero"`
}

// scrub is a running scrub.
type scrub struct {
	worker *Worker
	scrubState

	namespace string
	throttle  backend.Throttle
	progress  func(done, all backend.ScrubReport)
	savedAt   time.Time
}

// Scrub compares the listing of a namespace with the index, and reads a fiftieth of its data, or all
// of it if full is set. Each sample continues where the one before ended. An interrupted scrub
// continues if it is started again for the same run.
func (w *Worker) Scrub(
	ctx context.Context,
	ns, run string,
	full bool,
	t backend.Throttle,
	progress func(done, all backend.ScrubReport),
) (backend.ScrubReport, error) {
	if err := blob.CheckNamespace(ns); err != nil {
		return backend.ScrubReport{}, err
	}

	s := &scrub{
		worker:    w,
		namespace: ns,
		throttle:  t,
		progress:  progress,
		savedAt:   time.Now(),
	}
	if _, err := w.index.Value(s.valueName(), &s.scrubState); err != nil {
		return backend.ScrubReport{}, err
	}

	if s.RunID != run || s.Full != full {
		s.scrubState = scrubState{SampledUpTo: s.SampledUpTo, RunID: run, Full: full}
		s.After = s.start()
	}

	report, err := s.run(ctx)
	if err != nil {
		return report, errors.Join(err, s.save())
	}

	if !full {
		s.SampledUpTo = s.After
	}

	s.scrubState = scrubState{SampledUpTo: s.SampledUpTo}

	return report, s.save()
}

func (s *scrub) valueName() string { return "scrub/" + s.namespace }

// start returns the name after which the scrub begins.
func (s *scrub) start() string {
	if s.Full {
		return ""
	}

	return s.SampledUpTo
}

func (s *scrub) save() error {
	s.savedAt = time.Now()

	return s.worker.index.SetValue(s.valueName(), s.scrubState)
}

func (s *scrub) run(ctx context.Context) (backend.ScrubReport, error) {
	// Only the owner can tell tampering from the work of another owner.
	c := &comparison{worker: s.worker, namespace: s.namespace}
	if s.worker.mayChange() {
		if err := c.run(ctx); err != nil {
			return s.Report, err
		}
	} else if err := s.worker.Confirm(ctx, s.namespace, false); err != nil {
		return s.Report, err
	}

	if err := errors.Join(s.recheckLost(ctx), s.readSample(ctx)); err != nil {
		return s.Report, err
	}

	report := backend.ScrubReport{Blobs: s.Report.Blobs, Bytes: s.Report.Bytes, StrayFiles: c.foreign.StrayFiles}
	for o, err := range s.worker.index.Lost(s.namespace) {
		if err != nil {
			return report, err
		}

		report.Damaged++
		report.AddProblem(o.Name, o.Lost)
	}

	room := backend.MaxProblems - len(report.Problems)
	report.Problems = append(report.Problems, c.foreign.Problems[:min(room, len(c.foreign.Problems))]...)

	return report, nil
}

// recheckLost reads the lost blobs again, because the provider may have restored them. The comparison
// finds the missing ones that are back.
func (s *scrub) recheckLost(ctx context.Context) error {
	for o, err := range s.worker.index.Lost(s.namespace) {
		if err == nil && !mayReappear(o) {
			_, err = s.worker.check(ctx, o, s.throttle)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

func (s *scrub) readSample(ctx context.Context) error {
	totals := s.worker.index.Totals(s.namespace)
	all := backend.ScrubReport{Blobs: totals.Blobs, Bytes: totals.Bytes}

	budget := max(totals.Bytes/sampleDivisor, leastSampleBytes)
	isSample := !s.Full && budget < totals.Bytes
	if isSample {
		all = backend.ScrubReport{Blobs: max(1, totals.Blobs/(totals.Bytes/budget)), Bytes: budget}
	}

	for o, err := range s.remaining() {
		if err != nil || isSample && s.Report.Bytes >= budget {
			return err
		}
		if !o.InUse() || blob.IsSessionMarker(o.Name) {
			continue
		}
		if err := s.read(ctx, o); err != nil {
			return err
		}

		all.Blobs, all.Bytes = max(all.Blobs, s.Report.Blobs), max(all.Bytes, s.Report.Bytes)
		s.progress(s.Report, all)
	}

	return nil
}

func (s *scrub) read(ctx context.Context, o index.Object) error {
	lost, err := s.worker.check(ctx, o, s.throttle)
	if err != nil {
		return err
	}

	if lost {
		s.Report.Damaged++
	} else {
		s.Report.Blobs++
	}

	s.Report.Bytes += o.Size
	s.After, s.Wrapped = o.Name, o.Name <= s.start()

	if time.Since(s.savedAt) < saveScrubEvery {
		return nil
	}

	return s.save()
}

// remaining returns the objects that the scrub hasn't checked: first those after its start, and then
// those up to it.
func (s *scrub) remaining() iter.Seq2[index.Object, error] {
	return func(yield func(index.Object, error) bool) {
		after := s.After

		if !s.Wrapped {
			for o, err := range s.worker.index.After(s.namespace, after) {
				if !yield(o, err) {
					return
				}
			}

			after = ""
		}

		for o, err := range s.worker.index.After(s.namespace, after) {
			if o.Name > s.start() || !yield(o, err) {
				return
			}
		}
	}
}

// check downloads an object, and records in the index whether it is lost.
func (w *Worker) check(ctx context.Context, o index.Object, t backend.Throttle) (lost bool, err error) {
	result, err := w.download(ctx, o, t)
	if err != nil {
		return false, err
	}

	err = w.update(ctx, o, func(current index.Object) (err error) {
		// Without versions, the name may have been stored again during the download.
		if current.ETag != o.ETag || !current.Created.Equal(o.Created) && !o.Unverified {
			return nil
		}

		current, err = w.record(ctx, current, result)
		lost = current.Lost != "" && !current.IsDeleted()

		return err
	})

	return lost, err
}

// GiveUp accepts the loss of the named blobs, and returns their number. A blob that can be read again is
// served instead. A repository's key file is never given up, because a different one could then be stored
// under its name.
func (w *Worker) GiveUp(ctx context.Context, ns string, names []string, t backend.Throttle) (count int64, err error) {
	for _, name := range names {
		gone, err := w.giveUp(ctx, ns, name, t)
		if err != nil {
			return count, fmt.Errorf("give up blob %s: %w", name, err)
		}
		if gone {
			count++
		}
	}

	return count, nil
}

func (w *Worker) giveUp(ctx context.Context, ns, name string, t backend.Throttle) (gone bool, err error) {
	o, found, err := w.index.Current(ns, name)
	if err != nil || !found || o.Lost == "" || name == blob.KeyName {
		return false, err
	}

	if o.IsUndescribed() {
		_, err = w.Recover(ctx, o)
	} else {
		_, err = w.check(ctx, o, t)
	}
	if err != nil {
		return false, err
	}

	err = w.update(ctx, o, func(o index.Object) error {
		gone = o.Lost != "" && !o.IsDeleted()
		if !gone {
			return nil
		}

		w.log.Warn("gave up a lost blob", "namespace", ns, "blob", name)
		if o.IsUndescribed() {
			return w.forgetUndescribed(o)
		}
		if o.Lost == missing {
			o.LockedUntil = time.Time{}
		}

		return w.index.Put(w.discarded(o))
	})

	return gone, err
}
