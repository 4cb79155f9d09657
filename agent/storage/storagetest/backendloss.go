package storagetest

import (
	"slices"
	"time"

	"bcm/agent/storage/backend"
)

func (b *backendEnv) testAddLost() {
	b.put("p1", "intact")
	for _, name := range []string{"p1", "p2", "p3", "p3"} {
		if err := b.AddLost(namespace, name, []byte("remains")); err != nil {
			b.Fatal(err)
		}
	}

	_, err := b.Scrub(b.Context(), namespace, "scrub", backend.Throttle{}, func(_, _ backend.ScrubReport) {})
	lost := b.Lost(namespace)
	if err != nil || !slices.Equal(lost, []string{"p2", "p3"}) || b.content("p2", time.Time{}) != "" {
		b.Errorf("got the lost blobs %v and %v, want p2 and p3", lost, err)
	}

	b.put("p2", "repaired")
	_, err = b.GiveUp(b.Context(), namespace, []string{"p3"}, backend.Throttle{})
	stored := b.names("", time.Time{})
	if err != nil || len(b.Lost(namespace)) > 0 || !slices.Equal(stored, []string{"p1", "p2"}) {
		b.Errorf("got %v, the lost blobs %v and %v, want p1 and p2", stored, b.Lost(namespace), err)
	}
}
