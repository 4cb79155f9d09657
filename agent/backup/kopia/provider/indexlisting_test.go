package provider

import (
	"testing"

	"bcm/agent/storage/blob"
)

func TestEachRefreshGetsANewListing(t *testing.T) {
	const own = 0 // the caller asks the storage itself

	l, requests := &indexListing{isEnabled: true}, 0
	for i, step := range []struct {
		prefix      string
		wantListing int
	}{
		{"xn0_", own},
		{"xs", 1}, {"xe", 1}, {"xw", 1}, {"xr", 1}, {"xn0_", 1}, {"xn1_", 1},
		{"xn0_", own}, {"x", own}, {"p", own},
		{"xw", 2}, {"xr", 2}, {"xe", 2}, {"xs", 2}, {"xn0_", 2},
	} {
		blobs, _, _ := l.get(step.prefix, func() ([]blob.Info, error) {
			requests++
			return make([]blob.Info, requests), nil
		})
		if len(blobs) != step.wantListing {
			t.Errorf("step %d, %s: got listing %d, want %d", i, step.prefix, len(blobs), step.wantListing)
		}
	}
}
