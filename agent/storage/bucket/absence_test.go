package bucket_test

import (
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

var plainAndLocked = map[string]s3server.Features{"plain": s3server.Plain, "locked": s3server.Locking}

// answerReads makes the proxy answer GET and HEAD for the keys that contain a text with an error.
func (n *node) answerReads(text string, status int, code string) {
	n.proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
		if !isRead || !strings.Contains(r.URL.Path, text) {
			return false
		}

		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)

		return true
	})
}

func (n *node) deny() { n.answerReads("/blobs/", http.StatusNotFound, "NoSuchKey") }

func (n *node) scrub() backend.ScrubReport {
	n.t.Helper()
	report, err := n.ScrubFully(n.t.Context(), ns, "run", backend.Throttle{}, func(_, _ backend.ScrubReport) {})
	wantError(n.t, "scrubbing", err, nil)

	return report
}

// destroy removes all versions of the keys that begin with a text.
func (n *node) destroy(keys string) {
	n.t.Helper()
	for _, o := range n.bucket.Versions(n.t, prefix+keys) {
		err := n.direct().Delete(n.t.Context(), strings.TrimPrefix(o.Key, prefix), o.VersionID)
		wantError(n.t, "removing", err, nil)
	}
}

func (n *node) wantLost(want ...string) {
	n.t.Helper()
	if got := n.Lost(ns); !slices.Equal(got, want) {
		n.t.Errorf("got the lost blobs %q, want %q", got, want)
	}
}

func (n *node) wantRefusal(name string, data []byte) {
	n.t.Helper()
	before := n.versions(name)

	err := n.tryPut(name, data)
	after := n.versions(name)

	if err == nil || !slices.EqualFunc(before, after, func(a, b s3.Object) bool { return a.ETag == b.ETag }) {
		n.t.Errorf("other content for %s: got %v and %v, want an error and still %v", name, err, after, before)
	}
}

func TestKeyFileKeepsItsName(t *testing.T) {
	right, other := []byte("the key"), []byte("another")
	overwrite := func(data string) func(*node) *node {
		return func(n *node) *node {
			n.overwrite(key(blob.KeyName), []byte(data))
			return n
		}
	}

	for name, harm := range map[string]func(*node) *node{
		"removed": func(n *node) *node {
			n.destroy(key(blob.KeyName))
			return n
		},
		"emptied": overwrite(""),
		"changed": overwrite("yek eht"),
		"denied": func(n *node) *node {
			n.deny()
			return n
		},
		"without metadata on a new machine": func(n *node) *node {
			overwrite(string(right))(n).stop()
			n.destroy("index/")

			return n.another().open().own(2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, s3server.Plain)
			n.opt.CacheSize = 1
			n.start().put(blob.KeyName, right)
			n.put("p1", []byte("data"))

			n = harm(n)
			n.scrub()
			if !slices.Contains(n.Lost(ns), blob.KeyName) {
				t.Errorf("got the lost blobs %q, want the key file", n.Lost(ns))
			}

			n.wantRefusal(blob.KeyName, other)
			if name != "without metadata on a new machine" {
				_, err := n.GiveUp(t.Context(), ns, []string{blob.KeyName}, backend.Throttle{})
				wantError(t, "giving up", err, nil)
				n.start().wantRefusal(blob.KeyName, other)
			}

			n.proxy.Intercept(nil)
			if err := n.tryPut(blob.KeyName, right); name != "denied" {
				wantError(t, "putting the key back", err, nil)
			}

			n.stop()
			n.another().open().wantBlob(blob.KeyName, right)
		})
	}
}

func TestKeyFileThatTheIndexLacks(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	n.overwrite(key(blob.KeyName), []byte("the key"))
	wantError(t, "hiding", n.direct().Delete(t.Context(), key(blob.KeyName), ""), nil)

	n.wantRefusal(blob.KeyName, []byte("another"))
	n.deny()
	n.wantRefusal(blob.KeyName, []byte("another"))

	n.proxy.Intercept(nil)
	n.put(blob.KeyName, []byte("the key"))
}

func TestSpellOf404sPasses(t *testing.T) {
	data := []byte("data")

	for name, end := range map[string]func(*node){
		"by itself":    func(n *node) { eventually(n.t, "no lost blob", func() bool { return len(n.Lost(ns)) == 0 }) },
		"by a listing": func(n *node) { n.wantNames("p1", "p2") },
		"by a read":    func(*node) {},
		"by an upload": func(n *node) {
			wantError(n.t, "other content", n.tryPut("p1", []byte("more")), blob.ErrExists)
		},
	} {
		for kind, features := range plainAndLocked {
			t.Run(name+" "+kind, func(t *testing.T) {
				n := newNode(t, features).start()
				n.put("p1", data)
				n.put("p2", data)

				n.deny()
				n.scrub()
				n.wantLost("p1", "p2")
				n.wantRefusal("p1", []byte("more"))

				n.proxy.Intercept(nil)
				end(n)
				n.wantBlob("p1", data)
				n.wantBlob("p2", data)
				n.wantLost()
				n.wantTampering(false)
			})
		}
	}
}

func TestBlobGivenUpDuringASpellIsNotDeleted(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	n.put("p1", []byte("data"))

	n.deny()
	n.scrub()
	_, err := n.GiveUp(t.Context(), ns, n.Lost(ns), backend.Throttle{})
	wantError(t, "giving up", err, nil)
	_, err = n.Maintenance().Reap(t.Context())
	wantError(t, "removing", err, nil)

	n.proxy.Intercept(nil)
	eventually(t, "the blob's return", func() bool {
		_, err := n.Maintenance().Reap(t.Context())
		return err == nil && n.Stored(ns).Blobs == 1
	})
	n.wantBlob("p1", []byte("data"))
}

func TestListingIsProof(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	for _, name := range []string{"p1", "p2", "p3", "p4", "x1"} {
		n.put(name, []byte("data"))
	}

	n.destroy(key("p1"))
	n.overwrite(key("p2"), nil)
	n.overwrite(key("p3"), []byte("atad"))
	n.wantNames("p4", "x1")
	n.wantLost("p1", "p2", "p3")
}

func TestBucketThatWasGoneIsCompared(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	n.put("x1", []byte("index"))
	n.put("p1", []byte("data"))

	// Listings fail too. Otherwise, the regular comparison could still find the blobs, and end the doubt.
	n.answerReads("", http.StatusNotFound, "NoSuchBucket")
	_, err := n.read("p1", 0, 4)
	wantText(t, err, "NoSuchBucket")

	n.destroy("")
	n.proxy.Intercept(nil)

	got, err := n.List(ns, "x", time.Time{})
	if len(got) > 0 || err != nil {
		t.Errorf("got %v, %v; want no blob", got, err)
	}
}

func TestRefusalInARebuildGivesNoShortList(t *testing.T) {
	for code, status := range map[string]int{"AccessDenied": 403, "NoSuchKey": 404} {
		t.Run(code, func(t *testing.T) {
			n := newNode(t, s3server.Locking).start()
			n.put("p1", []byte("data"))
			n.put("x1", []byte("index"))
			n.stop()
			n.destroy("index/")

			n.answerReads("/x1", status, code)
			n = n.another().open().own(2).open().own(2)

			_, err := n.List(ns, "p", time.Time{})
			wantError(t, "listing", err, blob.ErrUnavailable)
			_, err = n.read("x1", 0, 5)
			wantError(t, "reading", err, blob.ErrUnavailable)
			wantText(t, fmt.Errorf("%q", n.Report().Check.Problems), "refuses to serve 1 of")

			n.proxy.Intercept(nil)
			n.wantNames("p1", "x1")
			n.wantBlob("x1", []byte("index"))
			n.wantTampering(false)
		})
	}
}

func TestListingThatIsCutSilently(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	names := []string{"p1", "p2", "x1"}
	for _, name := range names {
		n.put(name, []byte(name))
	}

	n.stop()
	n.destroy("index/")

	first := n.versions("p1")[0]
	n.proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !r.URL.Query().Has("versions") || r.URL.Query().Get("prefix") != prefix+"blobs/" {
			return false
		}

		fmt.Fprintf(w, "%s<ListVersionsResult><IsTruncated>false</IsTruncated><Version><Key>%s</Key>"+
			"<VersionId>%s</VersionId><LastModified>%s</LastModified><ETag>%s</ETag><Size>2</Size></Version>"+
			"</ListVersionsResult>",
			xml.Header, prefix+key("p1"), first.VersionID, first.Modified.Format(time.RFC3339), first.ETag)

		return true
	})

	n.another().open().wantNames(names...)
}

// copyBucket stores each object again, as a tool does that copies them to another server.
func (n *node) copyBucket(withMetadata bool) {
	n.t.Helper()
	client := n.direct()

	for _, o := range n.bucket.Versions(n.t, prefix) {
		name := strings.TrimPrefix(o.Key, prefix)
		body, found, err := client.Get(n.t.Context(), name, o.VersionID, 0, s3.ToEnd)
		if err != nil {
			n.t.Fatal(err)
		}

		data, _ := io.ReadAll(body)
		_ = body.Close()

		object := s3.NewUpload(name, data)
		if withMetadata {
			object.Metadata = found.Metadata
		}

		wantError(n.t, "removing", client.Delete(n.t.Context(), name, o.VersionID), nil)
		_, err = client.Put(n.t.Context(), object)
		wantError(n.t, "copying", err, nil)
	}
}

func TestMovedBucket(t *testing.T) {
	for _, withMetadata := range []bool{true, false} {
		for _, machine := range []string{"same", "new"} {
			t.Run(fmt.Sprint(machine, " machine, metadata ", withMetadata), func(t *testing.T) {
				n := newNode(t, s3server.Versioned).start()
				n.put("p1", []byte("one"))
				wantError(t, "saving the index", n.Maintenance().SaveIndexSnapshot(t.Context()), nil)
				n.put("p2", []byte("two"))
				n.stop()

				n.copyBucket(withMetadata)
				n.opt.S3.Endpoint = n.bucket.Endpoint
				if machine == "new" {
					n = n.another()
				}

				n.open().own(2).wantBlob("p1", []byte("one"))
				if machine == "new" && !withMetadata {
					wantText(t, fmt.Errorf("%q", n.scrub().Problems),
						"p2: lacks the metadata; copy with `rclone copy -M`")
					wantText(t, fmt.Errorf("%q", n.Report().Check.Problems), "rclone copy -M")
					n.copyAgain("p2", []byte("two"))
				}

				n.wantNames("p1", "p2")
				n.wantBlob("p2", []byte("two"))
				n.wantTampering(false)
			})
		}
	}
}

// copyAgain adds a version with the metadata of a blob.
func (n *node) copyAgain(name string, data []byte) {
	n.t.Helper()
	object := s3.NewUpload(key(name), data)
	object.Metadata = index.Object{Created: time.Now(), Sum: object.SHA256}.Metadata()

	_, err := n.direct().Put(n.t.Context(), object)
	wantError(n.t, "copying again", err, nil)
}

func TestReadOnlyStorageLeavesTheBucketToItsOwner(t *testing.T) {
	for _, keys := range []string{"all rights", "reading only"} {
		t.Run(keys, func(t *testing.T) {
			owner := newNode(t, s3server.Locking).start()
			owner.put("p1", []byte("data"))

			test, access := owner.another(), owner.bucket
			if keys == "reading only" {
				access = access.Reader(t)
			}

			test.proxy = access.Proxy(t)
			test.opt.S3 = test.proxy.Bucket.Config(prefix)
			test.opt.S3.ReadOnly = true
			test.open()

			owner.put("p2", []byte("more"))
			test.Elect(fsm.Fence{Epoch: uint64(time.Now().Unix())})
			test.wantNames("p1", "p2")
			test.wantBlob("p2", []byte("more"))
			test.scrub()

			for _, err := range []error{test.tryPut("p3", nil), test.Delete(ns, "p1", true)} {
				wantError(t, "changing", err, blob.ErrForbidden)
				wantText(t, err, "read_only")
			}

			test.stop()
			if got := test.proxy.Counts(); got[s3server.Put]+got[s3server.Delete]+got[s3server.ExtendLock] > 0 {
				t.Errorf("got the requests %v, want only reads", got)
			}

			owner.start().put("p3", nil)
			owner.wantTampering(false)
		})
	}
}
