package storage_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// pruneWithSuccessors deletes p0 to p6 and an index. Only p0 and p1 are needless, and nothing is known about p6.
func pruneWithSuccessors(t *testing.T, s *storagetest.Storage) {
	t.Helper()
	name, list := blob.NewDeletionList(strings.Fields("p0> p1>pa pa> p2>pa,pb p3>? p4>p4 p5>p7 p7>"))
	put(t, s, name, list)
	put(t, s, "pb", []byte("moved"))
	put(t, s, "x2", []byte("index"))
	prune(t, s, "p0", "p1", "p2", "p3", "p4", "p5", "p6", "x1")
}

func TestFullCopyDeletesOnlyNeedlessPacks(t *testing.T) {
	a, roomy := twoStorages(t, disk.Options{})
	put(t, a, "p8", make([]byte, 2<<20))
	update(t, roomy, a, 0)
	noError(t, roomy.Store.Close())

	b := a.StartAnother("full", disk.Options{MinAge: time.Nanosecond, KeepFree: 1 << 60})
	b.Dir = roomy.Dir
	b.Reopen()
	pruneWithSuccessors(t, a)

	try := func(verified fsm.Digest, trim fsm.Trim, left string) fsm.Digest {
		t.Helper()
		out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) {
			o.Confirmed, o.Verified = verified, verified
			o.Trim = trim
		})
		wantEqual(t, "full", errors.Is(err, blob.ErrNoRoom) && out.Copy.Full, true)

		names := slices.Sorted(maps.Keys(all(t, b, time.Time{})))
		wantEqual(t, "blobs", strings.Join(names, " "), "kopia.repository "+left)

		return out.Copy.Pruned
	}

	prune(t, a, "p8")
	pruned := try(0, fsm.TrimNone, "p0 p1 p2 p3 p4 p5 p6 p7 p8 x1")
	try(pruned+1, fsm.TrimNone, "p0 p1 p2 p3 p4 p5 p6 p7 p8 x1")
	try(pruned, fsm.TrimNone, "p2 p3 p4 p5 p6 p7 p8 x1")

	// A forced trim takes needed packs only after a verification, and only if that makes enough room.
	put(t, a, "pc", make([]byte, 1<<20))
	pruned = try(0, fsm.TrimAll, "p2 p3 p4 p5 p6 p7 p8 x1")
	put(t, a, "pd", make([]byte, 2<<20))
	try(pruned, fsm.TrimAll, "p2 p3 p4 p5 p6 p7 p8 x1")
	prune(t, a, "pd")
	put(t, a, "pe", []byte("will be damaged"))
	flip(t, a, "pe")
	try(pruned, fsm.TrimAll, "p2 p3 p4 p5 p6 p7 p8 x1")
	prune(t, a, "pe")
	try(pruned, fsm.TrimAll, "p7 x1")
}

func TestFurtherVolumeMakesRoomBeforeItsTrim(t *testing.T) {
	onEachBackend(t, func(t *testing.T, start startTwo) {
		a, b := start(t, disk.Options{})
		update(t, b, a, 0)
		pruneWithSuccessors(t, a)
		pruned := update(t, b, a, 0).Pruned

		out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Verified = pruned })
		noError(t, err)
		wantEqual(t, "deleted before the trim", out.Copy.Trimmed, 2)
		wantEqual(t, "deleted by the trim", update(t, b, a, out.Copy.Pruned).Trimmed, 6)
	})
}

func TestWriterStoresNoDataInTheReserve(t *testing.T) {
	s := storagetest.Start(t, disk.Options{KeepFree: 1 << 60})
	s.Allow("n1", ns, storage.Read|storage.Write)
	c, err := blob.NewClient(s.Client("n1"), []string{s.URL}, ns, blob.Options{})
	noError(t, err)

	for _, purpose := range []blob.Purpose{"", "other", blob.Replacing, blob.Deleting} {
		for _, name := range []string{"p1", "q1"} {
			_, err := c.Put(blob.WithPurpose(t.Context(), purpose), name, blob.Bytes("data"), false)
			refused := purpose != blob.Deleting || name == "p1"
			wantEqual(t, fmt.Sprint(name, " refused for ", purpose), errors.Is(err, blob.ErrNoRoom), refused)
		}
	}
}

func TestFullPrimaryIsNotToldToTrim(t *testing.T) {
	a, _ := twoStorages(t, disk.Options{})
	full := a.StartAnother("full", disk.Options{KeepFree: 1 << 60})
	_, err := full.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.ToPrimary = true })
	wantEqual(t, fmt.Sprint(err), strings.HasSuffix(fmt.Sprint(err), "free some with bcm storage space"), true)
}
