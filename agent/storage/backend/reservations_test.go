package backend_test

import (
	"errors"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

func TestUploadsInProgressCountTogether(t *testing.T) {
	var reservations backend.Reservations
	var othersSeen int64
	room := backend.Room{
		Used: func() int64 { return 20 },
		Check: func(reserved int64) error {
			othersSeen = reserved
			return nil
		},
	}

	reserve := func(ns string, size int64) (release func(), err error) {
		return reservations.Reserve(backend.Upload{Namespace: ns, Size: size, Quota: 100}, room, time.Now())
	}

	release, err := reserve("a", 80)
	if err != nil {
		t.Fatalf("up to the quota: got %v, want no error", err)
	}
	if _, err := reserve("a", 1); !errors.Is(err, blob.ErrNoRoom) {
		t.Errorf("beyond the quota: got %v, want %v", err, blob.ErrNoRoom)
	}
	if got := reservations.LastRefusal("a").Quota; got != 100 {
		t.Errorf("got a refusal by the quota %d, want 100", got)
	}

	if _, err := reserve("b", 5); err != nil {
		t.Errorf("in another namespace: got %v, want no error", err)
	}
	if othersSeen != 80 {
		t.Errorf("the store was told of %d reserved bytes, want 80", othersSeen)
	}

	release()
	if got := reservations.Of("a"); got != 0 {
		t.Errorf("after the release: got %d bytes in the namespace, want 0", got)
	}
	if got := reservations.Total(); got != 5 {
		t.Errorf("after the release: got %d bytes in all, want 5", got)
	}
}

func TestRefusedUploadReservesNothing(t *testing.T) {
	var reservations backend.Reservations
	full := backend.Room{Used: func() int64 { return 0 }, Check: func(int64) error { return blob.ErrNoRoom }}

	_, err := reservations.Reserve(backend.Upload{Namespace: "a", Size: 1}, full, time.Now())
	if !errors.Is(err, blob.ErrNoRoom) {
		t.Errorf("got %v, want %v", err, blob.ErrNoRoom)
	}
	if got := reservations.Total(); got != 0 {
		t.Errorf("got %d reserved bytes, want 0", got)
	}
}

func TestDeletionsExceedALimitOnlyByTheMargin(t *testing.T) {
	for quota, refusal := range map[int64]error{100: nil, 0: blob.ErrNoRoom} {
		var reservations backend.Reservations
		used := int64(1000 << 20)
		room := backend.Room{Used: func() int64 { return used }, Check: func(int64) error { return refusal }}
		upload := backend.Upload{Size: 1 << 20, Quota: quota, Purpose: blob.Deleting}

		for range 200 {
			if release, err := reservations.Reserve(upload, room, time.Now()); err == nil {
				used += upload.Size
				release()
			}
		}

		if used>>20 != 1114 {
			t.Errorf("quota %d: got %d MiB, want 1114", quota, used>>20)
		}
	}
}
