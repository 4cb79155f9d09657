package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"bcm/internal/test/soak/simulation"
)

// summary adds up the results of seeds. It is safe for concurrent use.
type summary struct {
	mu      sync.Mutex
	results []simulation.Result
	failed  int
}

func (s *summary) add(r simulation.Result, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.results = append(s.results, r)
	if err != nil {
		s.failed++
	}
}

// print prints the sums, and returns an error if a seed has failed.
func (s *summary) print() error {
	total := simulation.Result{Done: map[string]int{}, Faults: map[string]int{}}
	for _, r := range s.results {
		total.Days += r.Days
		total.Backups += r.Backups
		total.Restores += r.Restores
		addCounts(total.Done, r.Done)
		addCounts(total.Faults, r.Faults)
	}

	fmt.Printf("%d seeds, %.1f years, %d good backups, %d judged restores\n%d operations: %s\n%d faults: %s\n",
		len(s.results), total.Days/365, total.Backups, total.Restores,
		sum(total.Done), formatCounts(total.Done), sum(total.Faults), formatCounts(total.Faults))
	if s.failed > 0 {
		return fmt.Errorf("%d of %d seeds failed", s.failed, len(s.results))
	}

	return nil
}

func addCounts(total, more map[string]int) {
	for name, n := range more {
		total[name] += n
	}
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}

	return total
}

func formatCounts(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[name], " ", name))
	}

	return strings.Join(parts, ", ")
}
