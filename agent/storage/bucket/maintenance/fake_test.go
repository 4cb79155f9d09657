package maintenance

import (
	"bytes"
	"context"
	"crypto/md5"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// The kinds of requests to a fake bucket.
const (
	listRequest    = "list"
	headRequest    = "head"
	getRequest     = "get"
	putRequest     = "put"
	deleteRequest  = "delete"
	getLockRequest = "get lock"
	extendRequest  = "extend"
)

// fakeBucket is a bucket in memory, for tests in which hours pass. It treats locks as MinIO does.
type fakeBucket struct {
	hasVersions   bool
	modesAreFinal bool // as on versitygw, even after the end of a lock

	mu       sync.Mutex
	objects  map[string][]*fakeVersion // oldest first
	lastID   int
	requests []fakeRequest
	skew     time.Duration

	refuse  func(kind, key string) error // returns one of the errors of package s3, or nil
	listing func(*s3.Object)             // is called before a listing returns an entry that it has already read
	garble  int                          // number of downloads that will arrive changed, each in another way
}

type fakeVersion struct {
	s3.Object
	data []byte
}

type fakeRequest struct {
	kind, key string
	at        time.Time
	left      time.Duration // of the lock before an extension
}

func newFakeBucket(hasVersions bool) *fakeBucket {
	return &fakeBucket{hasVersions: hasVersions, objects: map[string][]*fakeVersion{}}
}

func (b *fakeBucket) Capabilities() fsm.BucketCapabilities {
	return fsm.BucketCapabilities{Versions: b.hasVersions}
}

func (b *fakeBucket) Now() time.Time { return time.Now().Add(b.skew) }

// begin records a request, and returns the version that it concerns. The caller holds the lock.
func (b *fakeBucket) begin(kind, key, versionID string) (*fakeVersion, error) {
	request := fakeRequest{kind: kind, key: key, at: b.Now()}

	var found *fakeVersion
	for _, v := range b.objects[key] {
		if versionID == "" || v.VersionID == versionID {
			found = v
			request.left = v.Lock.Until.Sub(request.at)
		}
	}

	b.requests = append(b.requests, request)

	if b.refuse != nil {
		if kind := b.refuse(kind, key); kind != nil {
			return nil, &s3.Error{Kind: kind, Key: key}
		}
	}

	needsObject := kind != listRequest && kind != putRequest && kind != deleteRequest
	if needsObject && (found == nil || found.DeleteMarker) {
		return nil, &s3.Error{Kind: s3.ErrMissing, Key: key}
	}

	return found, nil
}

func (b *fakeBucket) List(_ context.Context, prefix string) iter.Seq2[s3.Object, error] {
	return b.list(prefix)
}

func (b *fakeBucket) ListVersions(_ context.Context, prefix string) iter.Seq2[s3.Object, error] {
	return b.list(prefix)
}

func (b *fakeBucket) ListAllVersions(_ context.Context, prefix string) iter.Seq2[s3.Object, error] {
	return b.list(prefix)
}

func (b *fakeBucket) list(prefix string) iter.Seq2[s3.Object, error] {
	return func(yield func(s3.Object, error) bool) {
		b.mu.Lock()
		_, err := b.begin(listRequest, prefix, "")
		listed, listing := b.below(prefix), b.listing
		b.mu.Unlock()

		if err != nil {
			yield(s3.Object{}, err)
			return
		}

		for _, object := range listed {
			if listing != nil {
				listing(&object)
			}

			object.Metadata, object.Lock = nil, s3.Lock{}
			if !yield(object, nil) {
				return
			}
		}
	}
}

func (b *fakeBucket) below(prefix string) (listed []s3.Object) {
	for _, key := range slices.Sorted(maps.Keys(b.objects)) {
		for i, v := range slices.Backward(b.objects[key]) {
			if strings.HasPrefix(key, prefix) {
				listed = append(listed, v.Object)
				listed[len(listed)-1].Latest = i == len(b.objects[key])-1
			}
		}
	}

	return listed
}

func (b *fakeBucket) Head(_ context.Context, key, versionID string) (s3.Object, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	v, err := b.begin(headRequest, key, versionID)
	if err != nil {
		return s3.Object{}, err
	}

	return v.Object, nil
}

func (b *fakeBucket) Get(ctx context.Context, key, versionID string, _, _ int64) (io.ReadCloser, s3.Object, error) {
	data, object, err := b.ReadAll(ctx, key, versionID, 0)

	return io.NopCloser(bytes.NewReader(data)), object, err
}

func (b *fakeBucket) ReadAll(_ context.Context, key, versionID string, _ int64) ([]byte, s3.Object, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	v, err := b.begin(getRequest, key, versionID)
	if err != nil {
		return nil, s3.Object{}, err
	}
	if isArchived(v.Object) {
		return nil, s3.Object{}, &s3.Error{Kind: s3.ErrArchived, Key: key}
	}

	data := slices.Clone(v.data)
	if b.garble > 0 {
		data[0] += byte(b.garble)
		b.garble--
	}

	return data, v.Object, nil
}

func (b *fakeBucket) Put(_ context.Context, upload s3.Upload) (s3.Object, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if _, err := b.begin(putRequest, upload.Key, ""); err != nil {
		return s3.Object{}, err
	}

	data, err := io.ReadAll(io.NewSectionReader(upload.Body, 0, upload.Size))
	object := s3.Object{
		Key:      upload.Key,
		Size:     upload.Size,
		ETag:     fmt.Sprintf("%x", md5.Sum(data)),
		SHA256:   upload.SHA256,
		Metadata: upload.Metadata,
		Lock:     upload.Lock,
	}

	return b.add(object, data), err
}

func (b *fakeBucket) add(object s3.Object, data []byte) s3.Object {
	object.Modified = b.Now()

	if b.hasVersions {
		b.lastID++
		object.VersionID = fmt.Sprint(b.lastID * 7919 % 100_003) // the order of IDs means nothing
	} else {
		delete(b.objects, object.Key)
	}

	b.objects[object.Key] = append(b.objects[object.Key], &fakeVersion{object, data})

	return object
}

func (b *fakeBucket) Delete(_ context.Context, key, versionID string) error {
	b.mu.Lock()
	defer b.mu.Unlock()

	v, err := b.begin(deleteRequest, key, versionID)

	switch {
	case err != nil:
		return err
	case versionID == "" && b.hasVersions:
		b.add(s3.Object{Key: key, DeleteMarker: true}, nil)
	case v != nil && v.Lock.Until.After(b.Now()):
		return &s3.Error{Kind: s3.ErrLocked, Key: key}
	default:
		b.objects[key] = slices.DeleteFunc(b.objects[key], func(other *fakeVersion) bool { return other == v })
	}

	return nil
}

func (b *fakeBucket) GetLock(_ context.Context, key, versionID string) (s3.Lock, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	v, err := b.begin(getLockRequest, key, versionID)
	if err != nil {
		return s3.Lock{}, err
	}

	return v.Lock, nil
}

func (b *fakeBucket) ExtendLock(_ context.Context, key, versionID string, lock s3.Lock) error {
	b.mu.Lock()
	defer b.mu.Unlock()

	v, err := b.begin(extendRequest, key, versionID)
	if err != nil {
		return err
	}

	keepsMode := v.Lock.Until.After(b.Now()) || b.modesAreFinal && v.Lock.Mode != fsm.NoLock
	if keepsMode && lock.Mode != v.Lock.Mode || lock.Until.Before(v.Lock.Until) {
		return &s3.Error{Kind: s3.ErrLocked, Key: key}
	}

	v.Lock = lock

	return nil
}

// change runs a function that reads or changes the bucket behind the back of its clients.
func (b *fakeBucket) change(do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()

	do()
}

func (b *fakeBucket) setRefusal(refuse func(kind, key string) error) {
	b.change(func() { b.refuse = refuse })
}

func (b *fakeBucket) forgetRequests() { b.change(func() { b.requests = nil }) }

// seen returns the requests of a kind whose keys begin with prefix.
func (b *fakeBucket) seen(kind, prefix string) (found []fakeRequest) {
	b.change(func() {
		for _, r := range b.requests {
			if r.kind == kind && strings.HasPrefix(r.key, prefix) {
				found = append(found, r)
			}
		}
	})

	return found
}

// versions returns the versions and delete markers below a prefix, the newest of each key first.
func (b *fakeBucket) versions(prefix string) (found []s3.Object) {
	b.change(func() { found = b.below(prefix) })

	return found
}

// rot changes the content of the oldest version of a key, as a bad disk does.
func (b *fakeBucket) rot(key string) { b.change(func() { b.objects[key][0].data[0]++ }) }

// destroy removes a key in spite of locks.
func (b *fakeBucket) destroy(key string) { b.change(func() { delete(b.objects, key) }) }
