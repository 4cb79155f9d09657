package disk

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"bcm/agent/storage/backend"
)

// checkDirEvery is how often a store looks whether its directory is still there.
const checkDirEvery = time.Second

// Maintain does hourly maintenance until ctx ends. It returns an error that wraps [ErrDirGone] if the
// directory disappears.
func (s *Store) Maintain(ctx context.Context) error {
	hourly, watch := time.NewTicker(backend.SampleEvery), time.NewTicker(checkDirEvery)
	defer hourly.Stop()
	defer watch.Stop()

	var retrying sync.WaitGroup
	defer retrying.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	retrying.Go(func() { s.retryUnreadable(ctx) })

	s.maintainOnce()

	for {
		select {
		case <-hourly.C:
			s.maintainOnce()
		case <-watch.C:
			if err := s.checkDir(); err != nil {
				return err
			}

			s.tendSpare()
		case <-ctx.Done():
			return nil
		}
	}
}

// maintainOnce records the time and the free space.
func (s *Store) maintainOnce() {
	if err := s.clock.saveTime(); err != nil {
		s.log.Error("could not record the time", "error", err)
	}
	if err := s.takeSample(); err != nil {
		s.log.Error("could not record the free space", "error", err)
	}
}

// takeSample records the free space unless there is a recent sample.
func (s *Store) takeSample() error {
	u, err := s.Usage()
	if err != nil {
		return err
	}

	return s.trend.Add(s.now(), u.Free)
}

func (s *Store) loadSamples() (err error) {
	s.trend, err = backend.OpenSpaceTrend(filepath.Join(s.dir, "samples"), s.now())
	return err
}
