package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// putLarge stores packs that are listed as so large that three of them fill a sample.
func (n *node) putLarge(count int) {
	n.put(packNames(count)...)

	var objects []index.Object
	for _, name := range packNames(count) {
		objects = append(objects, n.object(name))
		objects[len(objects)-1].Size = leastSampleBytes/3 + 1
	}

	noError(n.t, n.index.Put(objects...))

	b := n.client.(*fakeBucket)
	b.change(func() {
		for _, o := range objects {
			b.objects[o.Key()][0].Size = o.Size
		}
	})
}

func downloaded(b *fakeBucket) (names []string) {
	for _, r := range b.seen(getRequest, blobs) {
		names = append(names, strings.TrimPrefix(r.key, blobs))
	}

	return names
}

func TestSamplesRotate(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.putLarge(10)

		for run := range 4 {
			if got := n.scrub(fmt.Sprint(run), false); got.Blobs != 3 {
				t.Errorf("sample %d: got %+v, want 3 blobs", run, got)
			}

			n.restart()
		}

		if got, want := downloaded(b), append(packNames(10), packNames(2)...); !slices.Equal(got, want) {
			t.Errorf("got downloads of %q, want %q", got, want)
		}

		if got := n.scrub("full", true); got.Blobs != 10 {
			t.Errorf("full scrub: got %+v, want 10 blobs", got)
		}
	})
}

func TestInterruptedScrubContinues(t *testing.T) {
	tests := map[bool][]string{
		true:  packNames(4),
		false: {"p0003", "p0000", "p0001"}, // the second sample wraps around
	}

	for full, want := range tests {
		withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
			n.putLarge(4)
			n.scrub("first", false)
			b.forgetRequests()

			ctx, cancel := context.WithCancel(t.Context())
			_, err := n.Scrub(ctx, ns, "run", full, backend.Throttle{}, func(done, _ backend.ScrubReport) {
				if done.Blobs == 2 {
					cancel()
				}
			})
			if !errors.Is(err, context.Canceled) {
				t.Fatalf("got %v, want the scrub cancelled", err)
			}

			n.restart()
			report := n.scrub("run", full)

			got := slices.Compact(downloaded(b)) // the interrupted download is repeated
			if !slices.Equal(got, want) || report.Blobs != int64(len(want)) {
				t.Errorf("full=%v: got downloads of %q and %+v, want %q", full, got, report, want)
			}
		})
	}
}

func TestDamageIsConfirmed(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2", "p3")

		b.garble = 2
		got := n.scrub("bad network", false)
		if got.Damaged != 0 || got.Blobs != 3 {
			t.Errorf("after damage on the way: got %+v, want 3 intact blobs", got)
		}

		b.garble = maxDownloads
		_, err := n.Scrub(t.Context(), ns, "worse", false, backend.Throttle{}, func(_, _ backend.ScrubReport) {})
		if err == nil {
			t.Error("if each download differs: got no error, want one")
		}

		n.wantLost()
		b.rot(blobs + "p2")
		b.destroy(blobs + "p3")
		putForeign(t, b, blobs+"other", "foreign", nil)
		b.forgetRequests()

		got = n.scrub("bad disk", false)
		if got.Blobs != 1 || got.Damaged != 2 || got.StrayFiles != 1 || len(got.Problems) != 3 {
			t.Errorf("got %+v, want one intact blob, two lost ones and a stray", got)
		}

		wantRequests(t, b, getRequest, blobs+"p2", 2)
		n.wantLost("p2", "p3")
	})
}

func TestGiveUp(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2", "p3", "p4")
		b.rot(blobs + "p1")
		b.rot(blobs + "p2")
		b.destroy(blobs + "p3")
		n.scrub("run", true)

		b.change(func() { b.objects[blobs+"p1"][0].data = []byte(contentOf("p1")) })

		got, err := n.GiveUp(t.Context(), ns, []string{"p1", "p2", "p3", "p4", "p5"}, backend.Throttle{})
		if got != 2 || err != nil {
			t.Errorf("got %d and %v, want 2 blobs given up", got, err)
		}

		n.compare()
		n.wantLost()
		n.wantServed("p1", "p4")
		n.wantTampering(finding("p3", removed))
	})
}

func TestScrubTellsAnUnreadableObjectFromAnOutage(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put(packNames(3)...)
		putForeign(t, b, storeKey, "{}", nil)

		b.setRefusal(refusing(getRequest, "", &s3.Error{Kind: s3.ErrUnreadable}))
		_, err := n.Scrub(t.Context(), ns, "outage", true, noThrottle, func(_, _ backend.ScrubReport) {})
		if !errors.Is(err, s3.ErrUnavailable) {
			t.Errorf("got %v during an outage, want the scrub to fail", err)
		}
		n.wantLost()

		b.setRefusal(refusing(getRequest, blobs+"p0001", &s3.Error{Kind: s3.ErrUnreadable}))
		n.scrub("damage", true)
		n.wantLost("p0001")

		b.setRefusal(nil)
		n.scrub("healed", true)
		n.wantLost()
	})
}
