package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"bcm/internal/test/testenv"
)

// A manager is killed while it writes its log. It always starts again, and no confirmed change is lost.
func TestManagersSurviveKills(t *testing.T) {
	testenv.Long(t, "each kill takes a second")
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--backup-managers", "0", "--storages", "0")
	random := rand.New(rand.NewPCG(testenv.FirstSeed(), 0))

	writer := &testGrid{t: t, http: g.http, file: g.file} // each restart replaces g.file
	managers := writer.file.Managers

	var done atomic.Bool
	var writers sync.WaitGroup
	var confirmed atomic.Int64
	for w := range 4 {
		writers.Go(func() {
			for i := 0; !done.Load(); i++ {
				name, at := fmt.Sprint("c", w, "-", i), managers[i%len(managers)].URL
				err := writer.callOne(t.Context(), at, name, http.MethodPost, "/v1/clients", object{"name": name}, nil)
				if err == nil {
					confirmed.Add(1)
				}
			}
		})
	}
	defer writers.Wait()
	defer done.Store(true)

	for range testenv.Size(20, 200) {
		name := fmt.Sprint("manager-", 1+random.IntN(3))
		g.kill(name)
		g.restart(name)
		g.eventually(name+" is ready", func() error {
			return g.callOne(t.Context(), g.member(name).URL, "ready", http.MethodGet, "/readyz", nil, nil)
		})
	}

	done.Store(true)
	writers.Wait()
	g.sameDigests()

	var clients struct{ Total int64 }
	g.mustCall(http.MethodGet, "/v1/clients?consistent=true&limit=1", nil, &clients)
	if clients.Total < confirmed.Load() || confirmed.Load() == 0 {
		t.Errorf("got %d clients, but %d were confirmed", clients.Total, confirmed.Load())
	}
}
