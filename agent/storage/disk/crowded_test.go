package disk

import (
	"fmt"
	"testing"
	"time"
)

func TestCrowdedNamespaceStillShowsDamage(t *testing.T) {
	s := openStore(t, t.TempDir(), Options{})
	for i := range crowdedIndexes + 1 {
		mustPut(t, s, "ns", fmt.Sprint("xn", i), []byte("an index"))
	}

	for damage, delay := range map[string]time.Duration{"missing": 0, "empty": thoroughEvery} {
		pack := "p" + damage
		mustPut(t, s, "ns", pack, []byte("a pack"))
		if !listed(t, s, pack) {
			t.Fatalf("%s is not listed", pack)
		}

		must(t, damages[damage](s.path("ns", pack)))
		last, _ := s.lastCheckOf("ns")
		last.thoroughAt = time.Now().Add(-delay)
		if listed(t, s, pack) {
			t.Errorf("%s is still listed after %v", pack, delay)
		}
	}
}

func TestThoroughListingReadsOldIndexes(t *testing.T) {
	const indexes = 400

	s := openStore(t, t.TempDir(), Options{})
	for i := range indexes {
		mustPut(t, s, "ns", fmt.Sprint("xn", i), []byte("an index"))
	}

	for i := range indexes / 10 {
		must(t, damages["changed"](s.path("ns", fmt.Sprint("xn", i))))
	}

	listed(t, s, "xn0")

	for i := range indexes / 10 {
		if _, isServed := s.lookup("ns", fmt.Sprint("xn", i)); isServed {
			t.Errorf("the changed index %d is still served", i)
		}
	}
}
