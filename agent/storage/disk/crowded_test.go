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
		s.lastCheckOf("ns").thoroughAt = time.Now().Add(-delay)
		if listed(t, s, pack) {
			t.Errorf("%s is still listed after %v", pack, delay)
		}
	}
}
