package disk

import (
	"fmt"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestCrowdedNamespaceShowsDamageAtOnce(t *testing.T) {
	for _, tt := range []struct{ name, damage string }{
		{"p-old", "missing"},
		{"p-old", "empty"},
		{"q-old", "empty"},
		{"q-old", "changed"},
		{"xn-old", "missing"},
		{"xn-old", "empty"},
		{"xn-old", "changed"},
	} {
		t.Run(tt.name+" "+tt.damage, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{})
			mustPut(t, s, "ns", tt.name, []byte("an old blob"))
			for i := range crowdedIndexes + 1 {
				mustPut(t, s, "ns", fmt.Sprint("xn", i), []byte("an index"))
				mustPut(t, s, "ns", fmt.Sprint("q", i), []byte("a directory"))
			}
			if !listed(t, s, tt.name) {
				t.Fatal("the whole blob is not listed")
			}

			damageKeepingTime(t, s.path("ns", tt.name), tt.damage)
			if listed(t, s, tt.name) {
				t.Error("the damaged blob is still listed")
			}
		})
	}
}

// damageKeepingTime leaves a file its time of modification. The kernel's clock is coarse, so it goes on until the
// change time is another one.
func damageKeepingTime(t *testing.T, file, damage string) {
	var before, now unix.Stat_t
	must(t, unix.Stat(file, &before))
	must(t, damages[damage](file))

	modified := time.Unix(before.Mtim.Unix())
	for os.Chtimes(file, modified, modified) == nil {
		must(t, unix.Stat(file, &now))
		if now.Ctim != before.Ctim {
			return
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
