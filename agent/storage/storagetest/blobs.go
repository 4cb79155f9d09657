package storagetest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// wantError reports an error unless err is of a kind; nil stands for success.
func (b *backendEnv) wantError(what string, err, want error) {
	b.Helper()
	if !errors.Is(err, want) {
		b.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func (b *backendEnv) wantContent(name string, asOf time.Time, want string) {
	b.Helper()
	if got := b.content(name, asOf); got != want {
		b.Errorf("%s as of %v: got %q, want %q", name, asOf, got, want)
	}

	if got := slices.Contains(b.names(name, asOf), name); got != (want != "") {
		b.Errorf("%s as of %v: got listed %v, want %v", name, asOf, got, !got)
	}
}

func (b *backendEnv) testRanges() {
	data := make([]byte, 300_001)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // never fails

	size := int64(len(data))
	ranges := [][2]int64{{0, 1}, {65_535, 2}, {131_072, 65_536}, {size - 1, 1}, {7, size - 7}, {0, size}}

	for _, name := range []string{"p1", "q1"} {
		b.put(name, string(data))
		r, err := b.GetAsOf(namespace, name, time.Time{})
		if err != nil {
			b.Fatal(err)
		}

		for i, span := range slices.Concat(ranges, ranges) {
			offset, got := span[0], make([]byte, span[1])
			if i < len(ranges) { // a reader may read more than it has announced
				b.wantError("announcing a range", r.Prepare(b.Context(), offset, span[1]/2), nil)
			}

			_, errSeek := r.Seek(offset, io.SeekStart)
			_, errRead := io.ReadFull(r, got)
			if errSeek != nil || errRead != nil || !bytes.Equal(got, data[offset:offset+span[1]]) {
				b.Errorf("%s at %v: got other bytes or %v, %v; want the stored ones", name, span, errSeek, errRead)
			}
		}

		_, err = r.Read(make([]byte, 1))
		b.wantError("reading at the end", err, io.EOF)
		b.wantError("closing", r.Close(), nil)
	}
}

func (b *backendEnv) testOpenBlobIsDeleted() {
	b.put("p1", "data")
	r, err := b.GetAsOf(namespace, "p1", time.Time{})
	if err != nil {
		b.Fatal(err)
	}
	defer r.Close()

	b.advance(MinAge)
	b.wantError("deleting", b.Delete(namespace, "p1", false), nil)

	got, err := io.ReadAll(r)
	if err != nil || string(got) != "data" {
		b.Errorf("got %q, %v; want the blob's content", got, err)
	}
}

func (b *backendEnv) testParallelUploads() {
	var uploads sync.WaitGroup
	results := make([]error, 6)
	for i := range results {
		uploads.Go(func() { _, results[i] = b.Put(newUpload("p1", fmt.Sprint(i))) })
	}

	uploads.Wait()

	winner := slices.Index(results, nil)
	for i, err := range results {
		if i != winner {
			b.wantError(fmt.Sprint("upload ", i), err, blob.ErrExists)
		}
	}

	b.wantContent("p1", time.Time{}, fmt.Sprint(winner))
}

func (b *backendEnv) testReservation() {
	slow, _ := newUpload("p1", "12345")
	slow.Quota = 8

	body, sender := io.Pipe()
	done := make(chan error)
	go func() {
		_, err := b.Put(slow, body)
		done <- errors.Join(err, body.Close())
	}()

	_, _ = sender.Write([]byte("12")) // returns when the store has begun to read
	other, unread := newUpload("p2", "12345")
	other.Quota = 8

	_, err := b.Put(other, unread)
	b.wantError("beside an upload that fills the quota", err, blob.ErrNoRoom)
	if rest, _ := io.ReadAll(unread); len(rest) != 5 {
		b.Errorf("got %d unread bytes of the refused upload, want 5", len(rest))
	}

	_ = sender.Close()
	b.wantError("the interrupted upload", <-done, io.ErrUnexpectedEOF)

	_, err = b.Put(other, bytes.NewReader([]byte("12345")))
	b.wantError("after the interrupted upload", err, nil)
}

func (b *backendEnv) testGivenTime() {
	o, body := newUpload("p1", "data")
	o.Created = b.clock().Add(-2*MinAge + 123)
	_, err := b.Put(o, body)
	b.wantError("storing", err, nil)

	all, err := b.List(namespace, "", time.Time{})
	if err != nil || len(all) != 1 || !all[0].Created.Equal(o.Created) {
		b.Errorf("got %v, %v; want one blob of %v", all, err, o.Created)
	}

	b.wantContent("p1", o.Created, "data")
	b.wantContent("p1", o.Created.Add(-1), "")
	b.wantError("deleting", b.Delete(namespace, "p1", false), nil)
}

func (b *backendEnv) testStoreAgain() {
	first := b.clock()
	b.put("p1", "data")
	b.advance(MinAge)
	b.wantError("deleting", b.Delete(namespace, "p1", false), nil)

	between := b.clock()
	b.advance(time.Minute)
	b.put("p1", "data")

	b.wantContent("p1", first, "data")
	b.wantContent("p1", between, "")
	b.wantError("deleting the new blob", b.Delete(namespace, "p1", false), blob.ErrTooYoung)

	b.advance(2 * KeepDeleted)
	b.SetPermits(backend.AllPermits())
	_, err := b.Reap()
	b.wantError("removing deleted blobs", err, nil)
	b.wantContent("p1", time.Time{}, "data")
}
