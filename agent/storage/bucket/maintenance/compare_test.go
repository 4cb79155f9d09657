package maintenance

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/bucket/s3"
)

func TestTampering(t *testing.T) {
	sameLength := strings.ToUpper(contentOf("p1"))

	tests := []struct {
		name     string
		attack   func(*testing.T, *fakeBucket)
		want     string
		isLost   bool
		versions int // in the end
	}{
		{
			name:     "delete marker",
			attack:   func(t *testing.T, b *fakeBucket) { noError(t, b.Delete(t.Context(), blobs+"p1", "")) },
			want:     finding("p1", hidden),
			versions: 2,
		},
		{
			name:     "newer version",
			attack:   func(t *testing.T, b *fakeBucket) { putForeign(t, b, blobs+"p1", "foreign", nil) },
			want:     finding("p1", overwritten),
			versions: 2,
		},
		{
			name: "newer version with the size and metadata of the blob",
			attack: func(t *testing.T, b *fakeBucket) {
				putForeign(t, b, blobs+"p1", sameLength, new(newObject("p1", contentOf("p1"))))
			},
			want:     finding("p1", overwritten),
			versions: 2,
		},
		{
			name:     "removed version",
			attack:   func(_ *testing.T, b *fakeBucket) { b.destroy(blobs + "p1") },
			want:     finding("p1", removed),
			isLost:   true,
			versions: 1,
		},
		{
			name: "foreign blob",
			attack: func(t *testing.T, b *fakeBucket) {
				putForeign(t, b, blobs+"xn9", "foreign", new(newObject("xn9", "foreign")))
			},
			want:     finding("xn9", notOurs),
			versions: 3,
		},
		{
			name:     "foreign object with control characters",
			attack:   func(t *testing.T, b *fakeBucket) { putForeign(t, b, blobs+"a\x1b[2J\n", "foreign", nil) },
			want:     finding("a?[2J?", notOurs),
			versions: 3,
		},
		{
			name: "foreign object that the keys can't read",
			attack: func(t *testing.T, b *fakeBucket) {
				putForeign(t, b, blobs+"p0", "foreign", nil)
				b.setRefusal(refusing(headRequest, blobs+"p0", s3.ErrRefused))
			},
			want:     finding("p0", readRefused),
			versions: 3,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
				check := func() {
					t.Helper()
					n.wantTampering(test.want)

					if test.isLost {
						n.wantLost("p1")
						n.wantServed("p2")
					} else {
						n.wantServed("p1", "p2")
					}
				}

				n.put("p1", "p2")
				n.run()
				time.Sleep(time.Minute)
				test.attack(t, b)

				time.Sleep(2 * time.Minute)
				check()

				// A finding counts once, and a crash doesn't make a foreign object a blob.
				time.Sleep(5 * time.Minute)
				n.crash()
				n.open()
				n.takeOver()
				check()
				wantVersions(t, b, blobs, test.versions)

				// A replacement reports it too, even if the bucket is clean again.
				if got := openNode(t, locked(b)).Tampering(); got.Objects == 0 {
					t.Errorf("after a rebuild: got %+v, want tampering", got)
				}

				time.Sleep(reportTamperingFor)
				n.compare()
				n.wantTampering()
			})
		})
	}
}

func TestTamperingWithTheStoreObject(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		putForeign(t, b, storeKey, "identity", nil)
		putForeign(t, b, storeKey, "identity", nil) // a retry
		putForeign(t, b, storeKey, "other", nil)
		noError(t, b.Delete(t.Context(), storeKey, ""))
		n.run()

		time.Sleep(2*period + 5*time.Minute)
		n.wantTampering(storeKey+": "+overwritten, storeKey+": "+hidden)
		wantVersions(t, b, storeKey, 3)
	})
}

func TestOverwriteWithoutVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeBucket(false)
		n := startOwner(t, Config{Client: b})
		n.put("p1", "p2")
		noError(t, n.SaveIndexSnapshot(t.Context()))

		putForeign(t, b, blobs+"p1", strings.ToUpper(contentOf("p1")), nil)
		openNode(t, Config{Client: b}).wantLost("p1")

		n.compare()
		n.wantTampering(finding("p1", overwritten))
		n.wantLost("p1")

		b.forgetRequests()
		n.compare()
		wantRequests(t, b, getRequest, "", 0)

		// The operator puts the object back.
		putForeign(t, b, blobs+"p1", contentOf("p1"), nil)
		n.compare()
		n.wantServed("p1", "p2")
	})
}

func TestArchivedBlobIsReportedAndLost(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2")
		b.change(func() { b.objects[blobs+"p1"][0].StorageClass = "DEEP_ARCHIVE" })

		n.scrub("run", false)
		n.wantTampering(finding("p1", archived))
		n.wantLost("p1")
	})
}

func TestOwnMishapsAreNoTampering(t *testing.T) {
	unrecorded := func(n *node, name string) { n.upload(newObject(name, contentOf(name)), contentOf(name)) }

	tests := []struct {
		name   string
		mishap func(*fakeBucket, *node)
		want   []string
	}{
		{"a failed upload arrives", func(_ *fakeBucket, n *node) { unrecorded(n, "p2") }, []string{"p1", "p2"}},
		{"an upload arrives twice", func(_ *fakeBucket, n *node) { unrecorded(n, "p1") }, []string{"p1"}},
		{"a session marker arrives late", func(_ *fakeBucket, n *node) { unrecorded(n, "s1") }, []string{"p1"}},
		{"a retry follows an upload that arrived", func(_ *fakeBucket, n *node) {
			unrecorded(n, "p2")
			n.put("p2")
		}, []string{"p1", "p2"}},
		{"a crash follows an upload", func(_ *fakeBucket, n *node) {
			unrecorded(n, "p2")
			n.crash()
			n.open()
			n.takeOver()
		}, []string{"p1", "p2"}},
		{"an upload arrives after a crash", func(b *fakeBucket, n *node) {
			n.crash()
			n.open()
			n.takeOver()
			time.Sleep(10 * time.Second)
			putForeign(n.t, b, blobs+"p2", contentOf("p2"), new(newObject("p2", contentOf("p2"))))
		}, []string{"p1", "p2"}},
		{"a clean stop interrupts an upload", func(_ *fakeBucket, n *node) {
			unrecorded(n, "p2")
			n.restart()
		}, []string{"p1", "p2"}},
		{"the answer to a removal is lost", func(b *fakeBucket, n *node) {
			n.put("p2")
			n.delete("p2")
			time.Sleep(period + time.Second)
			b.destroy(blobs + "p2")
		}, []string{"p1"}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
				n.put("p1")
				time.Sleep(5 * time.Minute)
				test.mishap(b, n)

				n.compare()
				n.wantServed(test.want...)

				// Duplicates go when their locks have ended.
				time.Sleep(period + time.Second)
				_, err := n.Reap(t.Context())
				noError(t, err)

				n.compare()
				n.wantTampering()
				wantVersions(t, b, blobs, len(test.want))
			})
		})
	}
}

// The listing is older than the index, because the store goes on working.
func TestChangesDuringAComparison(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p3", "p5")
		n.delete("p3")
		time.Sleep(period + time.Second)

		b.listing = func(listed *s3.Object) {
			if listed.Key == blobs+"p1" {
				n.put("p0", "p4")
				_, err := n.Reap(t.Context())
				noError(t, err)
			}
		}

		n.compare()
		n.wantTampering()
		n.wantServed("p0", "p1", "p4", "p5")
	})
}

func TestListingThatArrivesChanged(t *testing.T) {
	changes := map[string]func(*s3.Object){
		"name":    func(listed *s3.Object) { listed.Key += "0" },
		"folder":  func(listed *s3.Object) { listed.Key += "/" },
		"version": func(listed *s3.Object) { listed.VersionID += "0" },
		"size":    func(listed *s3.Object) { listed.Size-- },
		"ETag":    func(listed *s3.Object) { listed.ETag += "0" },
	}

	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
				n.put("p1", "p2", "p3")
				noError(t, n.SaveIndexSnapshot(t.Context()))

				for _, list := range []func(){n.compare, func() { n = openNode(t, locked(b)) }} {
					var once sync.Once
					b.listing = func(listed *s3.Object) {
						if listed.Key == blobs+"p2" {
							once.Do(func() { change(listed) })
						}
					}

					list()
					n.wantServed("p1", "p2", "p3")
					n.wantTampering()

					if got, want := n.object("p2").Size, int64(len(contentOf("p2"))); got != want {
						t.Errorf("size: got %d, want %d", got, want)
					}
				}
			})
		})
	}
}

func TestComparisonOfAnUnchangedBucketOnlyLists(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put(packNames(20)...)
		n.delete("p0003")
		b.forgetRequests()

		n.compare()
		if len(b.requests) != 1 {
			t.Errorf("got the requests %v, want one listing", b.requests)
		}
	})
}

func TestOutageIsNoLoss(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		b.setRefusal(func(string, string) error { return s3.ErrUnavailable })
		n.run()
		time.Sleep(period * 3 / 4)

		b.setRefusal(nil)
		time.Sleep(3 * time.Minute)
		n.wantServed("p1")
		n.wantTampering()
		wantLocks(t, b, blobs, n.cfg.Mode, period*9/10)
	})
}
