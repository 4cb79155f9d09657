package api_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

func TestFilters(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 204, "DELETE", "/v1/backups/b1", "")

	for path, want := range map[string]string{
		"/v1/nodes?role=backup-manager":                     "n1",
		"/v1/nodes?role=backup-manager&role=backup-storage": "n1 n2",
		"/v1/nodes?status=online&role=cluster-manager":      "",
		"/v1/nodes?status=joining":                          "m1",
		"/v1/nodes?mode=active&site=fra1":                   "n1 n2",
		"/v1/nodes?q=RACK":                                  "n1 n2",
		"/v1/nodes?q=storage-1":                             "n2",
		"/v1/users?enabled=false":                           "u-bob",
		"/v1/users?enabled=true&group=Operators":            "u-ada",
		"/v1/users?q=LOVE":                                  "u-ada",
		"/v1/users?q=u-bob":                                 "u-bob",
		"/v1/users?q=auditors":                              "u-bob",
		"/v1/users?origin=cluster&q=a&sort=-name":           "u-bob u-admin u-ada",
		"/v1/backups?status=running":                        "b2",
		"/v1/backups?status=running&status=deleted":         "b2 b1",
		"/v1/backups?client=c1&task=files&node=backup-1":    "b2 b1",
		"/v1/backups?node=n1&status=deleted":                "b1",
		"/v1/backups?q=files&sort=created_at":               "b1 b2",
		"/v1/backups?q=snap-1":                              "b1",
		"/v1/backups?from=2026-03-01T12:00:00.02Z":          "b2",
		"/v1/backups?to=2026-03-01T12:00:00.02Z":            "b1",
		"/v1/backups?from=2030-01-01T00:00:00Z":             "",
		"/v1/tasks?schedule=nightly&enabled=true":           "t1",
		"/v1/assignments?client=c1&node=storage-1":          "cl1",
		"/v1/certificates?node=n2":                          "cert-n2",
		"/v1/clients?repository=r1":                         "cl1",
		"/v1/join-tokens?role=backup-storage":               "join-n2",
		"/v1/events?object=u-bob&result=ok":                 "000000000000000a-00000",
	} {
		ids, total, next := env.Page(t, path)
		got := strings.Join(ids, " ")
		if got != want || total != len(ids) || next != "" {
			t.Errorf("%s: %q (total %d, next %q), want %q", path, got, total, next, want)
		}
	}
}

// A cursor stays valid when its row is removed, but not for another sort order.
func TestCursorOfARemovedRow(t *testing.T) {
	env := resttest.Populated(t)
	first, total, next := env.Page(t, "/v1/users?limit=1&sort=name")
	switch {
	case total != 3:
		t.Fatalf("first page: total = %v, want 3", total)
	case len(first) != 1:
		t.Fatalf("first page: first = %q, want a length of 1", first)
	case first[0] != "u-ada":
		t.Fatalf("first page: first[0] = %q, want u-ada", first[0])
	}

	env.Want(t, 204, "DELETE", "/v1/users/ada", "")
	rest, total, _ := env.Page(t, "/v1/users?sort=name&next="+next)
	if strings.Join(rest, " ") != "u-admin u-bob" || total != 2 {
		t.Errorf("after the cursor's row was removed: %v of %d", rest, total)
	}

	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/users?sort=-name&next="+next, ""))
	if p.Code != fsm.Invalid || !strings.Contains(p.Detail, "sorted by name") {
		t.Errorf("cursor with another sort order: got %s, want p.Code %q and %q in p.Detail",
			p.Detail, fsm.Invalid, "sorted by name")
	}
}
