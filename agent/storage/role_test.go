package storage

import (
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

func TestRoleGrants(t *testing.T) {
	grants := &Grants{}
	role := New(RoleConfig{Grants: grants})
	decide := func(peer string, need Rights, fence uint64) verdict {
		v, _ := grants.decide(peer, "ns", need, blob.Fence{Index: fence}, time.Minute, time.Now())
		return v
	}
	if decide("n1", Read, 1) != undecided {
		t.Error("there are rights before the first order")
	}

	role.Keep(fsm.Order{Kind: fsm.StoreOrder}, fsm.Fence{Index: 5})
	if decide("n1", Read, 5) != denied || decide("n1", Read, 6) != undecided {
		t.Error("wrong verdicts for an order without grants")
	}

	o := fsm.Order{
		Kind: fsm.StoreOrder,
		Grants: []fsm.Grant{
			{
				Peer:      "n1",
				Namespace: "ns",
				May:       []fsm.Permission{fsm.MayRead, fsm.MayWrite},
				Quota:     100,
			},
			{
				Peer:      "n2",
				Namespace: "ns",
				May:       []fsm.Permission{fsm.MayRead, "fly"},
				Quota:     100,
			},
			{
				Peer:      "n3",
				Namespace: "ns",
				May:       []fsm.Permission{fsm.MayDelete},
				Quota:     100,
			},
		},
	}

	role.Keep(o, fsm.Fence{Index: 7})
	for peer, may := range map[string]Rights{"n1": Read | Write, "n2": Read, "n3": Delete} {
		for _, right := range []Rights{Read, Write, Delete} {
			if got := decide(peer, right, 7); (got == allowed) != may.has(right) {
				t.Errorf("%s, %b: %v", peer, right, got)
			}
		}
	}

	if grants.quota("ns", Write) != 100 || grants.quota("other", Write) != 0 {
		t.Error("wrong quotas")
	}

	role.Keep(o, fsm.Fence{Index: 9}) // unchanged, which confirms the grants at index 9
	if decide("n4", Read, 9) != denied || decide("n4", Read, 10) != undecided || decide("n1", Read, 9) != allowed {
		t.Error("the confirmation had no effect")
	}

	o.Grants = o.Grants[1:]
	role.Keep(o, fsm.Fence{Index: 10})
	if decide("n1", Read, 10) != denied {
		t.Error("the revocation had no effect")
	}

	_, err := role.Do(t.Context(), fsm.Order{Kind: fsm.BackupOrder}, nil)
	if err == nil || role.Name() != fsm.RoleStorage {
		t.Error("a storage accepted the order of a backup")
	}
}
