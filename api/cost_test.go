// The race detector allocates too, and makes pools drop their items.
//go:build !race

package api_test

import (
	"strconv"
	"testing"

	"bcm/api/resttest"
)

// The limits are a tenth above today's numbers, which include the test's own work. Profile before you raise one:
// the ratios to etcd in docs/reference/benchmarks.md depend on them.
func TestAllocationsOfARequest(t *testing.T) {
	env, calls := resttest.Golden(t), 0

	for method, limit := range map[string]float64{"GET": 146, "PATCH": 490} {
		got := testing.AllocsPerRun(200, func() {
			calls++
			body := map[string]string{"PATCH": `{"labels":{"call":"` + strconv.Itoa(calls) + `"}}`}[method]
			if rec := env.Ask(t, method, "/v1/clients/c1", body); rec.Code != 200 {
				t.Fatalf("got %d %s", rec.Code, rec.Body)
			}
		})
		if got > limit {
			t.Errorf("%s of a client: got %v allocations, want at most %v", method, got, limit)
		}
	}
}
