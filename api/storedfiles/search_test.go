package storedfiles

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/backend"
)

// library needs as many seconds for a query as it says.
type library struct{ backend.Files }

func (library) Find(_ context.Context, q backend.FileQuery) (backend.FileFindings, error) {
	time.Sleep(time.Duration(q.Limit) * time.Second)
	if q.Name == "broken" {
		return backend.FileFindings{}, errors.New("damaged")
	}
	return backend.FileFindings{Searched: q.Limit}, nil
}

func TestSearchStopsInTime(t *testing.T) {
	for _, c := range []struct {
		seconds []int // that each query takes
		begun   int
		took    time.Duration
	}{
		{nil, 0, 0},
		{[]int{1}, 1, time.Second},
		{[]int{9}, 1, 9 * time.Second},                      // the first one is searched in any case
		{[]int{1, 1, 1, 1, 1, 1}, 6, 2 * time.Second},       // three at a time
		{[]int{2, 2, 2, 2, 2, 2, 2}, 6, 4 * time.Second},    // the last one would begin too late
		{[]int{1, 8, 1, 1, 1, 1, 1, 1}, 8, 8 * time.Second}, // one slow repository doesn't hold up the others
	} {
		synctest.Test(t, func(t *testing.T) {
			all := make([]backend.FileQuery, len(c.seconds))
			for i, n := range c.seconds {
				all[i].Limit = n
			}

			began := time.Now()
			results := runQueries(t.Context(), library{}, all, 3500*time.Millisecond)
			took := time.Since(began)
			if len(results) != c.begun || took != c.took {
				t.Errorf("%v: %d results after %v, want %d after %v", c.seconds, len(results), took, c.begun, c.took)
			}

			for i, r := range results {
				if r.Searched != c.seconds[i] || r.Err != nil {
					t.Errorf("%v: result %d is %+v", c.seconds, i, r)
				}
			}
		})
	}

	r := runQueries(t.Context(), library{}, []backend.FileQuery{{Name: "broken"}}, time.Second)
	if len(r) != 1 || r[0].Err == nil {
		t.Errorf("a damaged repository: got %+v, want len(r) 1 and an error", r)
	}
}
