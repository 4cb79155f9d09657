package s3_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

var allFeatures = fsm.BucketCapabilities{
	ConditionalCreate:  true,
	ConditionalReplace: true,
	Versions:           true,
	ObjectLock:         true,
	SHA256:             true,
	DeleteVersions:     true,
}

func randomData(seed byte, size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(data)

	return data
}

func mustPut(t *testing.T, client *s3.Client, upload s3.Upload) s3.Object {
	t.Helper()

	object, err := client.Put(t.Context(), upload)
	if err != nil {
		t.Fatalf("storing %s: got %v, want no error", upload.Key, err)
	}

	return object
}

func wantError(t *testing.T, action string, got, want error) {
	t.Helper()

	if !errors.Is(got, want) {
		t.Errorf("%s: got %v, want %v", action, got, want)
	}
}

func collect(listing iter.Seq2[s3.Object, error]) ([]s3.Object, error) {
	var objects []s3.Object

	for object, err := range listing {
		if err != nil {
			return objects, err
		}

		objects = append(objects, object)
	}

	return objects, nil
}

func TestObjectsComeBackAsStored(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		client := server.NewBucket(t, s3server.Versioned).Writer(t).Client(t, "/Büro 1/a+b")

		for _, test := range []struct {
			key      string
			size     int
			features fsm.BucketCapabilities
		}{
			{"empty", 0, allFeatures},
			{"blobs/with md5", 1000, fsm.BucketCapabilities{}},
			{"blobs/100%+&?=ü", 1, allFeatures},
			{"blobs/large", 3 << 20, allFeatures},
		} {
			data := randomData(1, test.size)
			upload := s3.NewUpload(test.key, data)
			upload.Metadata = map[string]string{"stored-at": "12345"}
			stored := mustPut(t, client.WithCapabilities(test.features), upload)

			got, object, err := client.ReadAll(t.Context(), test.key, stored.VersionID, 4<<20)
			if err != nil || !bytes.Equal(got, data) || object.SHA256 != sha256.Sum256(data) {
				t.Errorf("%s: got %d bytes, %+v and %v, want the stored data", test.key, len(got), object, err)
			}

			head, err := client.Head(t.Context(), test.key, "")
			if err != nil || head.VersionID != stored.VersionID || head.Metadata["stored-at"] != "12345" {
				t.Errorf("%s: got %+v and %v, want %+v", test.key, head, err, stored)
			}

			listed, err := collect(client.ListVersions(t.Context(), test.key))
			if err != nil || len(listed) != 1 || listed[0].Key != test.key || listed[0].Size != int64(test.size) {
				t.Errorf("%s: got the listing %+v and %v, want only this object", test.key, listed, err)
			}
		}
	})
}

func TestRanges(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		client := server.NewBucket(t, s3server.Plain).Client(t, "")
		mustPut(t, client, s3.NewUpload("digits", []byte("0123456789")))

		for _, test := range []struct {
			offset, length int64
			want           string
			err            error
		}{
			{0, 1, "0", nil},
			{3, 4, "3456", nil},
			{7, s3.ToEnd, "789", nil},
			{10, 0, "", nil},
			{8, 3, "", s3.ErrRange},
			{11, 1, "", s3.ErrRange},
		} {
			var got []byte

			body, object, err := client.Get(t.Context(), "digits", "", test.offset, test.length)
			if err == nil {
				got, err = io.ReadAll(body)
				body.Close()
			}

			if string(got) != test.want || !errors.Is(err, test.err) || err == nil && object.Size != 10 {
				t.Errorf("got %q of %d bytes and %v, want %+v", got, object.Size, err, test)
			}
		}

		_, _, err := client.ReadAll(t.Context(), "digits", "", 9)
		wantError(t, "reading with a limit", err, s3.ErrTooLarge)
	})
}

func TestConditions(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		client := server.NewBucket(t, s3server.Versioned).Client(t, "")
		client.SetCapabilities(allFeatures)

		upload := s3.NewUpload("owner", []byte("first"))
		upload.IfAbsent = true
		first := mustPut(t, client, upload)

		// Even the same data is a conflict: the caller must know that its lock wasn't set.
		existing, err := client.Put(t.Context(), upload)
		if !errors.Is(err, s3.ErrExists) || existing.VersionID != first.VersionID || existing.SHA256 != first.SHA256 {
			t.Errorf("got %+v and %v, want %+v and %v", existing, err, first, s3.ErrExists)
		}

		upload = s3.NewUpload("owner", []byte("second"))
		upload.IfMatch = first.ETag
		mustPut(t, client, upload)

		_, err = client.Put(t.Context(), upload)
		wantError(t, "replacing an old version", err, s3.ErrExists)

		mustPut(t, client.WithCapabilities(fsm.BucketCapabilities{}), upload) // without the condition
	})
}

func TestLocks(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		ctx := t.Context()
		client := server.NewBucket(t, s3server.Locking).Writer(t).Client(t, "bcm")
		client.SetCapabilities(allFeatures)

		upload := s3.NewUpload("blob", []byte("backup"))
		upload.Lock = s3.Lock{Mode: fsm.ComplianceLock, Until: client.Now().Add(time.Hour)}
		locked := mustPut(t, client, upload)

		wantError(t, "deleting the locked version", client.Delete(ctx, "blob", locked.VersionID), s3.ErrLocked)

		newer := mustPut(t, client, s3.NewUpload("blob", []byte("overwritten")))
		wantError(t, "hiding the object", client.Delete(ctx, "blob", ""), nil)

		longer := s3.Lock{Mode: fsm.ComplianceLock, Until: locked.Lock.Until.Add(time.Hour)}
		wantError(t, "extending the lock", client.ExtendLock(ctx, "blob", locked.VersionID, longer), nil)
		wantError(t, "shortening it", client.ExtendLock(ctx, "blob", locked.VersionID, locked.Lock), s3.ErrLocked)

		for version, want := range map[string]s3.Lock{locked.VersionID: longer, newer.VersionID: {}} {
			got, err := client.GetLock(ctx, "blob", version)
			if err != nil || got != want {
				t.Errorf("got the lock %v and %v, want %v", got, err, want)
			}
		}

		versions, err := collect(client.ListVersions(ctx, ""))
		versions = slices.DeleteFunc(versions, func(o s3.Object) bool { return o.DeleteMarker && o.Latest })

		if err != nil || len(versions) != 2 || versions[1].VersionID != locked.VersionID {
			t.Errorf("got %+v and %v besides the marker, want two versions, the locked one last", versions, err)
		}

		_, err = client.Head(ctx, "blob", "")
		wantError(t, "reading the hidden object", err, s3.ErrMissing)

		for range 2 {
			wantError(t, "deleting the unlocked version", client.Delete(ctx, "blob", newer.VersionID), nil)
		}

		_, err = client.Head(ctx, "blob", newer.VersionID)
		wantError(t, "reading the deleted version", err, s3.ErrMissing)

		data, _, err := client.ReadAll(ctx, "blob", locked.VersionID, 100)
		if err != nil || string(data) != "backup" {
			t.Errorf("got %q and %v, want the locked data", data, err)
		}
	})
}

// A final error takes no retries, and only a missing object is reported as missing.
func TestFinalErrors(t *testing.T) {
	t.Parallel()

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		b := server.NewBucket(t, s3server.Plain)
		denied := b.Writer(t, "s3:GetObject", "s3:GetObjectVersion")
		mustPut(t, b.Client(t, ""), s3.NewUpload("blob", []byte("data")))

		for name, test := range map[string]struct {
			change func(*s3.Config)
			want   error
		}{
			"other prefix":      {func(c *s3.Config) { c.Prefix = "other" }, s3.ErrMissing},
			"unknown bucket":    {func(c *s3.Config) { c.Bucket = "unknown" }, s3.ErrNoBucket},
			"unknown key":       {func(c *s3.Config) { c.AccessKey = "unknown" }, s3.ErrKeys},
			"wrong secret":      {func(c *s3.Config) { c.SecretKey += "x" }, s3.ErrKeys},
			"wrong region":      {func(c *s3.Config) { c.Region = "mars-1" }, s3.ErrRegion},
			"unknown authority": {func(c *s3.Config) { c.CA = nil }, s3.ErrEndpoint},
			"no right":          {func(c *s3.Config) { *c = denied.Config("") }, s3.ErrDenied},
		} {
			config := b.Config("")
			test.change(&config)
			config.Patience.RetryFor = s3.NoRetry
			client := s3server.NewClient(t, config)

			_, err := client.Head(t.Context(), "blob", "")
			wantError(t, name+", HEAD", err, test.want)
			wantError(t, name+", GET", client.ReadAt(t.Context(), "blob", "", make([]byte, 1), 0), test.want)
		}
	})
}

func TestDataThatChangedLocallyIsNotStored(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Plain)

	changed, short := s3.NewUpload("changed", []byte("data")), s3.NewUpload("short", []byte("data"))
	changed.Body = bytes.NewReader([]byte("date"))
	short.Body = bytes.NewReader([]byte("da"))

	for _, features := range []fsm.BucketCapabilities{{}, allFeatures} {
		for _, upload := range []s3.Upload{changed, short} {
			_, err := b.Client(t, "").WithCapabilities(features).Put(t.Context(), upload)
			wantError(t, upload.Key, err, s3.ErrChecksum)
		}
	}

	if got := b.Versions(t, ""); len(got) > 0 {
		t.Errorf("got %+v, want an empty bucket", got)
	}
}
