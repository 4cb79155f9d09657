package storedfiles

import (
	"context"
	"sync"
	"time"

	"bcm/api/backend"
)

// parallelQueries is how many repositories a search reads at the same time. A manager keeps only a
// few open.
const parallelQueries = 3

// result is the result of one query.
type result struct {
	backend.FileFindings
	Err error
}

// runQueries runs queries in different repositories, in their order and a few at a time. It starts
// no new query after the duration within, and returns the results of those that it has started.
func runQueries(ctx context.Context, files backend.Files, all []backend.FileQuery, within time.Duration) []result {
	results := make([]result, len(all))
	next, until := 0, time.Now().Add(within)
	var mu sync.Mutex
	claimNext := func() (int, bool) {
		mu.Lock()
		defer mu.Unlock()

		timeIsUp := next > 0 && time.Now().After(until) // the first query always runs
		if next == len(all) || ctx.Err() != nil || timeIsUp {
			return 0, false
		}

		next++
		return next - 1, true
	}

	var workers sync.WaitGroup
	for range min(parallelQueries, len(all)) {
		workers.Go(func() {
			for i, ok := claimNext(); ok; i, ok = claimNext() {
				results[i].FileFindings, results[i].Err = files.Find(ctx, all[i])
			}
		})
	}

	workers.Wait()
	return results[:next]
}
