package maintenance

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

func TestRebuild(t *testing.T) {
	for name, hasVersions := range map[string]bool{"versions": true, "no versions": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newFakeBucket(hasVersions)
				n := startOwner(t, Config{Client: b, KeepDeleted: day})

				// A copy from another storage keeps the time of its source.
				old := newObject("p0", contentOf("p0"))
				old.Created = old.Created.Add(-30 * day)
				noError(t, n.index.Put(n.upload(old, contentOf("p0"))))

				n.put("p1", "p2", "p3")
				n.delete("p3")
				noError(t, n.SaveIndexSnapshot(t.Context()))

				n.put("p4")
				n.upload(newObject("kopia.maintenance", "replaced"), "replaced")
				n.put("kopia.maintenance")
				b.forgetRequests()

				rebuilt := openNode(t, Config{Client: b})
				wantRequests(t, b, headRequest, blobs+"p", 2)
				wantRequests(t, b, listRequest, index.BlobsPrefix, 1)
				wantRequests(t, b, putRequest, "", 0)
				wantRequests(t, b, deleteRequest, "", 0)

				rebuilt.wantServed("kopia.maintenance", "p0", "p1", "p2", "p3", "p4")
				rebuilt.wantTampering()

				if got := rebuilt.object("p0").Created; !got.Equal(old.Created) {
					t.Errorf("storing time: got %v, want %v", got, old.Created)
				}
			})
		})
	}
}

func TestRebuildRenewsNothingNeedlessly(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put(packNames(20)...)
		noError(t, n.SaveIndexSnapshot(t.Context()))
		n.put("q1")
		b.forgetRequests()

		startOwner(t, locked(b)).run()
		time.Sleep(period / 2)
		wantRequests(t, b, extendRequest, blobs, 0)
		wantRequests(t, b, headRequest, blobs, 21)
	})
}

func TestRebuildCountsLackingBlobsAsLost(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2", "p3", "p4", "p5")
		b.rot(blobs + "p4")
		n.scrub("run", true)
		noError(t, n.SaveIndexSnapshot(t.Context()))

		b.destroy(blobs + "p1")
		b.destroy(blobs + "p3")
		b.destroy(blobs + "p5")
		noError(t, b.Delete(t.Context(), blobs+"p3", ""))

		rebuilt := startOwner(t, locked(b))
		rebuilt.wantLost("p1", "p3", "p4", "p5")
		rebuilt.wantServed("p2")
		rebuilt.wantTampering(finding("p1", removed), finding("p3", removed), finding("p3", hidden),
			finding("p5", removed))
	})
}

func TestRebuildTakesTheOldestVersion(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		foreign := n.upload(newObject("p1", "foreign"), "foreign")
		n.forgeSnapshot(func(o *index.Object) { *o = foreign })

		rebuilt := startOwner(t, locked(b))
		rebuilt.wantServed("p1")
		rebuilt.wantTampering(finding("p1", overwritten), finding("p1", differsFromSnapshot))
	})
}

func TestRebuildPrefersAnIntactDuplicate(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		b.rot(blobs + "p1")
		n.upload(newObject("p1", contentOf("p1")), contentOf("p1"))

		rebuilt := openNode(t, locked(b))
		rebuilt.wantServed("p1")
		rebuilt.wantTampering()
	})
}

// No index snapshot hides or changes a blob, or makes its lock end.
func TestForgedIndexSnapshots(t *testing.T) {
	forgeries := map[string]func(*index.Object){
		"deleted":        func(o *index.Object) { o.Deleted, o.Discarded = time.Now(), true },
		"lost":           func(o *index.Object) { o.Lost = missing },
		"other checksum": func(o *index.Object) { o.Sum[0]++ },
		"other size":     func(o *index.Object) { o.Size++ },
		"other version":  func(o *index.Object) { o.Version = "foreign" },
		"stored later":   func(o *index.Object) { o.Created, o.Arrived = time.Now().Add(day), time.Now().Add(day) },
		"locked longer":  func(o *index.Object) { o.LockedUntil = time.Now().Add(1000 * day) },
		"other mode":     func(o *index.Object) { o.Mode = fsm.GovernanceLock },
	}

	for name, forge := range forgeries {
		t.Run(name, func(t *testing.T) {
			withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
				n.put(packNames(5)...)
				time.Sleep(period * 2 / 3)

				beforeAttack := time.Now().Add(-time.Second)
				n.forgeSnapshot(forge)

				rebuilt := startOwner(t, locked(b))
				for _, name := range packNames(5) {
					if _, exists := rebuilt.object(name).AsOf(beforeAttack); !exists {
						t.Errorf("%s as of before the attack: got no blob, want it", name)
					}
				}

				rebuilt.run()
				time.Sleep(period / 6)
				wantLocks(t, b, blobs, fsm.ComplianceLock, period/2)
				rebuilt.wantServed(packNames(5)...)
			})
		})
	}
}

func TestUnreadableIndexSnapshotIsIgnored(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		putForeign(t, b, snapshotKey, "no index snapshot", nil)

		rebuilt := openNode(t, locked(b))
		rebuilt.wantServed("p1")
		rebuilt.wantTampering(snapshotKey + ": " + notOurs)
	})
}

func TestIndexSnapshotThatArrivesChangedIsFetchedAgain(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		noError(t, n.SaveIndexSnapshot(t.Context()))
		b.garble = 2

		openNode(t, locked(b)).wantTampering()
		wantRequests(t, b, headRequest, blobs, 0)
	})
}

func TestBackdatedBlobIsNotSeenInThePast(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, _ *node) {
		claimed := newObject("xn9", "foreign")
		time.Sleep(time.Minute)
		beforeAttack := time.Now()
		time.Sleep(time.Minute)
		putForeign(t, b, claimed.Key(), "foreign", &claimed)

		if _, exists := openNode(t, locked(b)).object("xn9").AsOf(beforeAttack); exists {
			t.Error("as of before the attack: got the foreign blob, want none")
		}
	})
}

func TestArrival(t *testing.T) {
	modified := time.Date(2026, 12, 26, 2, 45, 29, 0, time.UTC)
	tests := map[string]time.Time{
		"01MAR3T6VQW8R2NKB96WBY5EV1":           modified.Truncate(time.Minute).Add(24 * time.Second),
		"71MAR3T6VQW8R2NKB96WBY5EV1":           modified,
		"00000000000000000000000001":           modified,
		"3HL4kqtJlcpXroDTDmJ.rmSpXd":           modified,
		"0c5c3b0e-5f3a-4d53-9a3e-6c1f1f0f2a11": modified,
		"":                                     modified,
	}

	for id, want := range tests {
		got := arrivalOf(s3.Object{VersionID: id, Modified: modified})
		if !got.Truncate(time.Second).Equal(want) {
			t.Errorf("version %q: got %v, want %v", id, got, want)
		}
	}
}

func TestFailedRebuildStaysIncomplete(t *testing.T) {
	for _, failure := range []error{s3.ErrUnavailable, s3.ErrDenied} {
		withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
			n.put("p1")
			b.setRefusal(refusing(headRequest, "", failure))

			empty, err := index.Open(n.indexFile() + "2")
			noError(t, err)
			defer empty.Close()

			cfg := n.cfg
			cfg.Index = empty
			w, err := New(cfg)
			noError(t, err)

			err = w.Rebuild(t.Context())
			if !errors.Is(err, failure) || !w.Incomplete() {
				t.Errorf("got %v and incomplete=%v, want %v and an incomplete index", err, w.Incomplete(), failure)
			}
		})
	}
}

func TestUnchangedIndexIsNotSavedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeBucket(true)
		n := startOwner(t, Config{Client: b})
		n.put("p1")
		n.run()

		time.Sleep(2*time.Hour + time.Minute)
		wantRequests(t, b, putRequest, snapshotKey, 1)

		n.put("p2")
		time.Sleep(time.Hour)
		wantRequests(t, b, putRequest, snapshotKey, 2)
		wantVersions(t, b, snapshotKey, 1)

		b.destroy(snapshotKey)
		time.Sleep(time.Hour)
		wantVersions(t, b, snapshotKey, 1)
	})
}

func TestStartAfterCleanStopListsNothing(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2")
		n.delete("p2")
		b.forgetRequests()

		n.restart()
		n.restart()
		wantRequests(t, b, listRequest, "", 0)
		n.wantServed("p1")

		// A crash costs a listing, but brings no deleted blob back.
		n.crash()
		n.open()
		n.takeOver()
		wantRequests(t, b, listRequest, index.BlobsPrefix, 1)
		n.wantServed("p1")
	})
}

func TestOutdatedIndex(t *testing.T) {
	// work stores a blob, stores a deleted one again, and removes another.
	work := func(n *node) {
		n.put("p4")
		if len(n.names(index.Object.IsDeleted)) > 0 {
			n.revive("p2")
		}

		n.delete("p3")
		time.Sleep(period + time.Second)

		got, err := n.Reap(n.t.Context())
		if got != 1 || err != nil {
			n.t.Fatalf("removal: got %d and %v, want 1", got, err)
		}
	}

	tests := map[string]func(*fakeBucket, *node){
		"image of a running node": func(_ *fakeBucket, n *node) {
			restore := n.image()
			work(n)
			restore()
		},
		"image of a stopped node": func(_ *fakeBucket, n *node) {
			n.shutDown()
			restore := n.image()
			n.open()
			n.takeOver()
			work(n)
			restore()
		},
		"another owner in between": func(b *fakeBucket, n *node) {
			n.owner.Store(false)
			work(startOwner(n.t, locked(b)))
			n.takeOver()
		},
		"another owner while the node was off": func(b *fakeBucket, n *node) {
			n.shutDown()
			work(startOwner(n.t, locked(b)))
			n.open()
			n.takeOver()
		},
	}

	for name, outdate := range tests {
		t.Run(name, func(t *testing.T) {
			withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
				n.put("p1", "p2", "p3")
				n.delete("p2")
				noError(t, n.SaveIndexSnapshot(t.Context()))

				outdate(b, n)
				n.run()
				time.Sleep(5 * time.Minute)

				n.wantServed("p1", "p2", "p4")
				n.wantLost()
				n.wantTampering()
			})
		})
	}
}
