package maintenance

import (
	"testing"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

func eventually(t *testing.T, want string, done func() bool) {
	t.Helper()

	tick, timeout := time.Tick(250*time.Millisecond), time.After(time.Minute)
	for !done() {
		select {
		case <-tick:
		case <-timeout:
			t.Fatalf("got a timeout, want %s", want)
		}
	}
}

// On real servers, short locks are renewed with the writer's keys, change their mode, and end for
// deleted blobs.
func TestLocksOnRealServers(t *testing.T) {
	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		const period = 6 * time.Second

		b := server.NewBucket(t, s3server.Locking)
		proxy := b.Writer(t).Proxy(t)
		client := proxy.Bucket.Client(t, "bcm/")
		client.SetCapabilities(fsm.BucketCapabilities{Versions: true, ObjectLock: true})

		n := startOwner(t, Config{Client: client, Mode: fsm.GovernanceLock, Period: period})
		n.put("p1")
		n.cfg.Mode = fsm.ComplianceLock
		n.restart()

		n.put("p2", "p3", "p4")
		n.delete("p4")
		noError(t, client.Delete(t.Context(), blobs+"p3", ""))
		putForeign(t, client, blobs+"p3", "foreign", nil)

		firstEnd := n.object("p2").LockedUntil
		began := time.Now()
		n.run()

		eventually(t, "new locks, and only the blobs in use in the bucket", func() bool {
			renewed := n.object("p1").LockedUntil.After(firstEnd) && n.Locks().FirstEnd.Time().After(firstEnd)
			return renewed && len(b.Versions(t, "bcm/"+blobs)) == 3
		})

		n.stop()
		n.wantServed("p1", "p2", "p3")
		n.wantTampering(finding("p3", hidden), finding("p3", overwritten))

		for _, name := range []string{"p1", "p2", "p3"} {
			o := n.object(name)
			got, err := client.GetLock(t.Context(), o.Key(), o.Version)
			want := s3.Lock{Mode: fsm.ComplianceLock, Until: o.LockedUntil.UTC()}
			if name == "p1" && server.Kind == s3server.Versitygw {
				want.Mode = fsm.GovernanceLock
			}

			if err != nil || got != want {
				t.Errorf("lock of %s: got %v and %v, want %v", name, got, err, want)
			}
		}

		renewals := map[string]int{}
		for _, r := range proxy.Requests() {
			if r.Operation == s3server.ExtendLock {
				renewals[r.Key]++
			}
		}

		most := int(time.Since(began)/(period/2)) + 1
		if renewals["bcm/"+blobs+"p2"] > most || renewals["bcm/"+blobs+"p4"] > 0 {
			t.Errorf("got the renewals %v, want at most %d of p2 and none of p4", renewals, most)
		}
	})
}

// A bad network causes neither losses nor reports of tampering.
func TestMaintenanceThroughFaultyProxy(t *testing.T) {
	testenv.Long(t, "retries wait for the real clock")

	proxy := s3server.NewBucket(t, s3server.Locking).Proxy(t)
	client := proxy.Bucket.Client(t, "bcm/")
	client.SetCapabilities(fsm.BucketCapabilities{Versions: true, ObjectLock: true})

	n := startOwner(t, locked(client))
	n.put(packNames(20)...)

	for seed := range uint64(8) {
		proxy.SetFaults(s3server.Faults{Seed: seed, Rates: s3server.AllFaults(0.03), StallFor: 50 * time.Millisecond})

		n.scrub("run", true)
		if seed%2 == 1 {
			noError(t, n.SaveIndexSnapshot(t.Context()))
		}

		n = startOwner(t, locked(client))
		n.compare()

		proxy.SetFaults(s3server.Faults{})
		n.wantServed(packNames(20)...)
		n.wantTampering()
	}

	t.Log("injected faults:", proxy.Injected())
}
