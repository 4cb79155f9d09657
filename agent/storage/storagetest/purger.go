package storagetest

import (
	"reflect"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
)

var reclaimed = fsm.Fence{Epoch: 1, Index: 20}

// report returns what the store reports about the namespace.
func (b *backendEnv) report() fsm.UsageReport {
	b.Helper()
	all := b.Reports(func(r fsm.UsageReport) bool { return r.Repository == namespace })
	if len(all) != 1 {
		b.Fatalf("got %d reports, want 1", len(all))
	}

	return all[0]
}

func (b *backendEnv) testKeepDeleted() {
	stored := b.clock()
	b.put("p1", "12345")
	b.put("p2", "12")
	b.advance(MinAge)
	b.wantError("deleting", b.Delete(namespace, "p1", false), nil)

	b.advance(KeepDeleted - time.Second)
	b.SetPermits(backend.AllPermits())
	removed, err := b.Reap()
	if removed != 0 || err != nil {
		b.Errorf("got %d removed blobs and %v, want none", removed, err)
	}

	b.wantContent("p1", stored, "12345")

	o, body := newUpload("p3", "123")
	o.Quota = 9
	_, err = b.Put(o, body)
	b.wantError("beyond the quota with the deleted blob", err, blob.ErrNoRoom)

	r := b.report()
	if r.Blobs != 1 || r.Bytes != 2 || r.Deleted != 5 || r.Refusal.Quota != 9 {
		b.Errorf("got %+v, want 1 blob of 2 bytes, 5 deleted bytes and a refusal", r)
	}

	capacity, err := b.Capacity()
	if err != nil || capacity.Used != 7 || capacity.Free <= 0 || capacity.Total < capacity.Free {
		b.Errorf("got %+v, %v; want 7 used bytes and free space", capacity, err)
	}
}

func (b *backendEnv) testExpiryNeedsPermit() {
	for _, name := range []string{"p1", "q1", "_log1"} {
		b.put(name, "data")
	}
	b.put("p2", "later")
	b.advance(MinAge)

	for _, name := range []string{"p1", "q1", "_log1"} {
		b.wantError("deleting", b.Delete(namespace, name, false), nil)
	}

	deleted := b.clock().UnixNano()
	b.advance(time.Hour)
	b.wantError("deleting", b.Delete(namespace, "p2", false), nil)
	b.advance(KeepDeleted - time.Minute)

	for _, permits := range []backend.Permits{nil, {namespace + "0": deleted}, {namespace: deleted - 1}} {
		b.SetPermits(permits)
		_, err := b.Reap()
		b.wantError("removing", err, nil)
		b.wantContent("p1", blob.AnyTime, "data")
	}

	got, err := b.Expired(namespace)
	want := backend.Expired{
		Blobs:     2,
		DataPacks: []string{"p1"},
		From:      deleted,
		Until:     deleted,
	}
	if b.report().Bucket.Locked > 0 {
		want = backend.Expired{} // the evidence would be old when the locks end
	}

	if err != nil || !reflect.DeepEqual(got, want) {
		b.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

func (b *backendEnv) testPurge() {
	stored := b.clock()
	b.put("p1", "data")
	b.put("x1", "index")

	neighbour, body := newUpload("p1", "other")
	neighbour.Namespace = namespace + "0"
	_, err := b.Put(neighbour, body)
	b.wantError("storing in another namespace", err, nil)

	b.advance(2 * KeepDeleted)
	b.wantError("purging without a release", b.Purge(namespace), backend.ErrNotDue)
	b.wantError("releasing", b.StartCountdown(namespace, reclaimed), nil)

	want := fsm.ReclaimCountdown{Reclaim: reclaimed, Until: table.At(b.clock().Add(KeepDeleted))}
	b.advance(KeepDeleted - time.Second)
	b.wantError("repeating the release", b.StartCountdown(namespace, reclaimed), nil)
	b.wantError("purging early", b.Purge(namespace), backend.ErrNotDue)
	if got := b.report().Countdown; got != want {
		b.Errorf("got %+v, want %+v", got, want)
	}

	b.advance(time.Second)
	b.wantError("purging", b.Purge(namespace), nil)
	b.wantContent("p1", time.Time{}, "")
	b.wantContent("x1", stored, "")

	r := b.report()
	if r.Blobs != 0 || r.Purged != reclaimed || b.Stored(neighbour.Namespace).Blobs != 1 {
		b.Errorf("got %+v beside %+v, want only the released namespace purged", r, b.Stored(neighbour.Namespace))
	}

	earlier := fsm.Fence{Epoch: 1, Index: 19}
	if !b.PurgedAfter(namespace, earlier) || b.PurgedAfter(namespace, reclaimed) {
		b.Errorf("got a tombstone at another fence, want %v", reclaimed)
	}

	b.put("p1", "data") // the repository moves back
	b.wantContent("p1", time.Time{}, "data")
	if b.PurgedAfter(namespace, earlier) {
		b.Error("got a tombstone, want none for a namespace with blobs")
	}
}

func (b *backendEnv) testRetain() {
	b.put("p1", "data")

	for what, takeBack := range map[string]func(){
		"CancelCountdown": func() { b.wantError("cancelling", b.CancelCountdown(namespace), nil) },
		"a new blob":      func() { b.put("p2", "data") },
	} {
		b.wantError("releasing", b.StartCountdown(namespace, reclaimed), nil)
		b.advance(KeepDeleted)
		takeBack()

		b.advance(KeepDeleted)
		b.wantError("purging after "+what, b.Purge(namespace), backend.ErrNotDue)
	}

	b.wantContent("p1", time.Time{}, "data")
}

func (b *backendEnv) testCountdownOfYoungBlobs() {
	o, body := newUpload("p1", "data")
	o.Created = b.clock().Add(KeepDeleted) // as if the minimum age were longer than the countdown
	_, err := b.Put(o, body)
	b.wantError("storing", err, nil)
	b.wantError("releasing", b.StartCountdown(namespace, reclaimed), nil)

	b.advance(KeepDeleted + MinAge - time.Second)
	b.wantError("purging a young blob", b.Purge(namespace), backend.ErrNotDue)

	b.advance(time.Second)
	b.wantError("purging", b.Purge(namespace), nil)
}
