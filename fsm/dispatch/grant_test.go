package dispatch_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestGrants(t *testing.T) {
	env := fsmtest.Populated(t)
	of := func(storage string) (lines []string) {
		for _, g := range dispatch.Orders(env.View(), storage).Items[0].Grants {
			line := g.Peer + " " + g.Namespace
			for _, p := range g.May {
				line += " " + string(p)
			}
			lines = append(lines, line)
		}

		return lines
	}

	want := []string{"m1 * read", "b1 r1 read write", "b2 r1 read"}
	if got := of("s1"); !slices.Equal(got, want) {
		t.Errorf("grants %v", got)
	}
	if got := of("s2"); !slices.Equal(got, want[:1]) {
		t.Errorf("grants on a storage without data: got %v, want %q", got, want[:1])
	}

	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	want = slices.Delete(want, 1, 2)
	if got := of("s1"); !slices.Equal(got, want) {
		t.Errorf("after the attempt was given up: got %v, want %q", got, want)
	}
}

// A storage gets a grant for a single repository
// only while a node works on it, or when the repository has a quota.
func TestGrantsForAllNamespaces(t *testing.T) {
	env := fsmtest.Populated(t)
	grants := func() []fsm.Grant { return dispatch.Orders(env.View(), "s1").Items[0].Grants }
	named := func(g fsm.Grant) string { return g.Peer + " " + g.Namespace }

	got := grants()
	switch {
	case len(got) != 3:
		t.Errorf("got %+v, want a length of 3", got)
	case named(got[0]) != "m1 *":
		t.Errorf("named(got[0]) = %q, want %q", named(got[0]), "m1 *")
	case named(got[1]) != "b1 r1":
		t.Errorf("named(got[1]) = %q, want %q", named(got[1]), "b1 r1")
	case named(got[2]) != "b2 r1":
		t.Errorf("named(got[2]) = %q, want %q", named(got[2]), "b2 r1")
	}

	quota := int64(1 << 30)
	env.MustApply("user:adm", &command.UpdateRepository{ID: "r1", Quota: &quota})
	got = grants()
	switch {
	case len(got) != 4:
		t.Errorf("got %+v, want a length of 4", got)
	case got[3].Quota != quota:
		t.Errorf("got[3].Quota = %v, want %v", got[3].Quota, quota)
	case named(got[3]) != "m1 r1":
		t.Errorf("named(got[3]) = %q, want %q", named(got[3]), "m1 r1")
	}
}
