package disk

import (
	"context"
	"path/filepath"
	"time"

	"bcm/agent/storage/trend"
)

// Maintain does hourly maintenance until ctx ends: it removes expired deleted blobs and records the
// time and the free space.
func (s *Store) Maintain(ctx context.Context) error {
	tick := time.NewTicker(trend.SampleEvery)
	defer tick.Stop()
	for {
		if n, err := s.Reap(); err != nil {
			s.log.Error("could not remove expired deleted blobs", "error", err)
		} else if n > 0 {
			s.log.Info("removed expired deleted blobs", "blobs", n)
		}

		if err := s.clock.saveTime(); err != nil {
			s.log.Error("could not record the time", "error", err)
		}
		if err := s.takeSample(); err != nil {
			s.log.Error("could not record the free space", "error", err)
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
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
	s.trend, err = trend.Open(filepath.Join(s.dir, "samples"), s.now())
	return err
}
