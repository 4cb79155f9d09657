package dial

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func (s network) LookupNetIP(ctx context.Context, _, host string) ([]netip.Addr, error) {
	return s.resolve(ctx, host)
}

func TestSpareNameServersWaitForTheFirst(t *testing.T) {
	const second = time.Second
	slow := func(answer string, delay time.Duration) network { return network{answer: answer, delay: delay} }
	dead, public := network{answer: "dead"}, network{answer: "2"}

	for name, c := range map[string]struct {
		resolvers []resolver // the system, then each server
		want      string
		took      time.Duration
	}{
		"slow":           {[]resolver{slow("1", second/2), slow("1", second/2), public}, "::1", second / 2},
		"very slow":      {[]resolver{slow("1", 4*second), slow("1", 4*second), public}, "::1", 4 * second},
		"a lost packet":  {[]resolver{dead, slow("1", second), public}, "::1", askAllAfter + second},
		"deleted":        {[]resolver{slow("deleted", second), dead, public}, "no such host", second},
		"dead":           {[]resolver{dead, dead, public}, "::2", spareAfter},
		"two spares":     {[]resolver{dead, dead, slow("1", second), public}, "::1", spareAfter},
		"ignorant spare": {[]resolver{slow("1", 8*second), dead, slow("deleted", 0)}, "::1", 8 * second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			got := fmt.Sprint(askInOrder(t.Context(), "host", c.resolvers))
			took := time.Since(began)
			if !strings.Contains(got, c.want) || took != c.took {
				t.Errorf("%s: got %s after %v, want %s after %v", name, got, took, c.want, c.took)
			}

			time.Sleep(lookupTimeout) // lets the slow resolvers end
		})
	}
}
