package disk

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bcm/agent"
)

const (
	// sampleEvery is the interval between samples of the free space.
	sampleEvery = time.Hour
	// trendPeriod is the period of the trend. The first sample must be at least minTrendSpan old
	// for a trend to be calculated.
	trendPeriod  = 7 * 24 * time.Hour
	minTrendSpan = 24 * time.Hour
)

// sample is the free space at one time.
type sample struct {
	At   time.Time `json:"at"`
	Free int64     `json:"free"` // bytes available for new blobs
}

// Maintain does hourly maintenance until ctx ends: it removes expired deleted blobs and records the
// time and the free space.
func (s *Store) Maintain(ctx context.Context) error {
	tick := time.NewTicker(sampleEvery)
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

	s.mu.RLock()
	samples := slices.Clone(s.freeSpaceSamples)
	s.mu.RUnlock()
	now := s.now()
	samples = slices.DeleteFunc(samples, func(point sample) bool {
		return now.Sub(point.At) > trendPeriod || point.At.After(now)
	})

	n := len(samples)
	if n > 0 && now.Sub(samples[n-1].At) < sampleEvery/2 {
		return nil
	}

	samples = append(samples, sample{now, u.Free})
	s.mu.Lock()
	s.freeSpaceSamples = samples
	s.mu.Unlock()

	return s.writeSamples(samples) // written without the lock, so that no other call has to wait
}

func (s *Store) samplesPath() string { return filepath.Join(s.dir, "samples") }

// writeSamples replaces the samples on disk.
func (s *Store) writeSamples(samples []sample) error {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	for _, point := range samples {
		if err := enc.Encode(point); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
	}

	return agent.WriteFile(s.samplesPath(), text.Bytes(), 0o600)
}

// loadSamples reads the samples, skipping unreadable ones.
func (s *Store) loadSamples() error {
	f, err := os.Open(s.samplesPath())
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	defer func() { _ = f.Close() }() // the file was only read

	for lines := bufio.NewScanner(f); lines.Scan(); {
		var point sample
		if json.Unmarshal(lines.Bytes(), &point) == nil && !point.At.After(s.now()) {
			s.freeSpaceSamples = append(s.freeSpaceSamples, point)
		}
	}

	return nil
}

// shrinkRate returns by how many bytes per day the free space shrinks, from a linear regression
// over the samples. It returns 0 if there are too few or the space doesn't shrink.
func shrinkRate(samples []sample) int64 {
	n := len(samples)
	if n < 3 || samples[n-1].At.Sub(samples[0].At) < minTrendSpan {
		return 0
	}

	days := func(point sample) float64 { return point.At.Sub(samples[0].At).Hours() / 24 }
	var meanX, meanY, covariance, variance float64
	for _, point := range samples {
		meanX += days(point) / float64(n)
		meanY += float64(point.Free) / float64(n)
	}

	for _, point := range samples {
		x := days(point) - meanX
		covariance += x * (float64(point.Free) - meanY)
		variance += x * x
	}

	return max(0, int64(-covariance/variance))
}
