package bucket

import (
	"context"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// GiveUp implements [backend.Backend].
func (s *Store) GiveUp(ctx context.Context, ns string, names []string, t backend.Throttle) (int64, error) {
	if len(names) == 0 {
		return 0, nil
	}
	if err := s.waitOwner(); err != nil {
		return 0, err
	}

	n, err := s.worker.GiveUp(ctx, ns, names, t)

	return n, s.classifyUnlessEnded(ctx, err)
}

// Scrub implements [backend.Backend]. It compares the bucket's listing with the index and reads a
// sample of the blobs, because downloads cost money.
func (s *Store) Scrub(
	ctx context.Context,
	ns, run string,
	t backend.Throttle,
	progress func(done, all backend.ScrubReport),
) (backend.ScrubReport, error) {
	return s.scrub(ctx, ns, run, false, t, progress)
}

// ScrubFully implements [backend.FullScrubber].
func (s *Store) ScrubFully(
	ctx context.Context,
	ns, run string,
	t backend.Throttle,
	progress func(done, all backend.ScrubReport),
) (backend.ScrubReport, error) {
	return s.scrub(ctx, ns, run, true, t, progress)
}

func (s *Store) scrub(
	ctx context.Context,
	ns, run string,
	full bool,
	t backend.Throttle,
	progress func(done, all backend.ScrubReport),
) (backend.ScrubReport, error) {
	if err := blob.CheckNamespace(ns); err != nil {
		return backend.ScrubReport{}, err
	}
	if err := s.waitReadable(); err != nil {
		return backend.ScrubReport{}, err
	}

	report, err := s.worker.Scrub(ctx, ns, run, full, t, progress)

	return report, s.classifyUnlessEnded(ctx, err)
}

// classifyUnlessEnded is like classify, but returns the context's cause if ctx has ended.
func (s *Store) classifyUnlessEnded(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}

	return s.classify(err)
}
