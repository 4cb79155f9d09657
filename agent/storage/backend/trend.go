package backend

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"bcm/agent"
)

const (
	// SampleEvery is the interval between samples of the free space.
	SampleEvery = time.Hour
	// trendPeriod is the period of the trend. The first sample must be at least minTrendSpan old
	// for a trend to be calculated.
	trendPeriod  = 7 * 24 * time.Hour
	minTrendSpan = 24 * time.Hour
	// burstSpan is too short for the backups of two nights.
	burstSpan = 16 * time.Hour
)

// sample is the free space at one time.
type sample struct {
	At   time.Time `json:"at"`
	Free int64     `json:"free"` // bytes available for new blobs
}

// SpaceTrend holds the samples of the last week. Its methods are safe for concurrent use.
type SpaceTrend struct {
	path string

	mu      sync.Mutex
	samples []sample // oldest first
}

// OpenSpaceTrend reads the samples in a file, skipping unreadable ones and those after now.
func OpenSpaceTrend(path string, now time.Time) (*SpaceTrend, error) {
	s := &SpaceTrend{path: path}
	data, err := os.ReadFile(s.path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("storage: %w", err)
	}

	for line := range bytes.Lines(data) {
		var point sample
		if json.Unmarshal(line, &point) == nil && !point.At.After(now) {
			s.samples = append(s.samples, point)
		}
	}

	return s, nil
}

// Add records the free space unless there is a recent sample.
func (s *SpaceTrend) Add(now time.Time, free int64) error {
	samples := slices.DeleteFunc(s.clone(), func(point sample) bool {
		return now.Sub(point.At) > trendPeriod || point.At.After(now)
	})

	n := len(samples)
	if n > 0 && now.Sub(samples[n-1].At) < SampleEvery/2 {
		return nil
	}

	samples = append(samples, sample{now, free})
	s.mu.Lock()
	s.samples = samples
	s.mu.Unlock()

	return s.write(samples) // without the lock, so that no other call has to wait
}

// GrowthPerDay returns by how many bytes a day the free space has shrunk recently.
func (s *SpaceTrend) GrowthPerDay() int64 { return shrinkRate(s.clone()) }

func (s *SpaceTrend) clone() []sample {
	s.mu.Lock()
	defer s.mu.Unlock()

	return slices.Clone(s.samples)
}

// write replaces the samples on disk.
func (s *SpaceTrend) write(samples []sample) error {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	for _, point := range samples {
		if err := enc.Encode(point); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
	}

	return agent.WriteFile(s.path, text.Bytes(), 0o600)
}

// shrinkRate returns by how many bytes per day the free space shrinks, from a linear regression
// over the samples. It returns 0 if there are too few or the space doesn't shrink.
func shrinkRate(samples []sample) int64 {
	n := len(samples)
	if n < 3 || samples[n-1].At.Sub(samples[0].At) < minTrendSpan {
		return 0
	}

	days := func(point sample) float64 { return point.At.Sub(samples[0].At).Hours() / 24 }
	if rest, ok := growthBesideBurst(samples); ok {
		return int64(float64(rest) / days(samples[n-1]))
	}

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

// growthBesideBurst reports whether nine tenths of all growth came within [burstSpan], and returns the net growth
// without that. A single event, such as a first backup, says nothing about the next days.
func growthBesideBurst(samples []sample) (rest int64, ok bool) {
	var total, burst int64
	for i, from := range samples[:len(samples)-1] {
		total += max(0, from.Free-samples[i+1].Free)
		for j := i + 1; j < len(samples) && samples[j].At.Sub(samples[i+1].At) < burstSpan; j++ {
			burst = max(burst, from.Free-samples[j].Free)
		}
	}

	return max(0, samples[0].Free-samples[len(samples)-1].Free-burst), burst > total-total/10
}
