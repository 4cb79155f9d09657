package access_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const aclRow = `{"id":"clients/cl1","created_at":"2026-02-01T00:00:00Z",` +
	`"updated_at":"2026-02-01T00:00:00Z","index":7,"kind":"clients","object":"web ` +
	`1","users":["ada","bob"],"groups":["Restore users"]}`

func TestAccessLists(t *testing.T) {
	w := clitest.New(t).On("GET /v1/acls", 200, clitest.ListOf(aclRow)).On("PUT /v1/acls/clients/web%201", 200, aclRow).
		On("GET /v1/acls/clients/web%201", 200, aclRow).On("DELETE /v1/acls/clients/web%201", 204, "")
	got := w.Run("acl", "list", "--kind", "clients")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "clients/web 1  ada bob  Restore users"; !strings.Contains(got.Out, want) {
		t.Errorf("got %+v, want %q in the output", got, want)
	}

	got = w.Run("acl", "show", "clients/web 1")
	if got.Code != 0 || !strings.Contains(got.Out, "Restore users") {
		t.Errorf("got %+v, want exit code 0 and %q in the output", got, "Restore users")
	}

	got = w.Run("acl", "set", "clients/web 1", "--user", "ada", "--group", "Restore users")
	want := `PUT /v1/acls/clients/web%201 {"groups":["Restore users"],"users":["ada"]}`
	if got.Code != 0 || w.LastRequest() != want {
		t.Errorf("got %+v after %q, want exit code 0 and the last request %q", got, w.Requests, want)
	}
	if got := w.Run("acl", "remove", "clients/web 1"); got.Code != 2 {
		t.Errorf("did not ask: got %+v, want exit code 2", got)
	}

	got = w.Run("acl", "remove", "clients/web 1", "--yes")
	if got.Code != 0 || !strings.Contains(got.Out, "is no longer restricted") {
		t.Errorf("got %+v, want exit code 0 and %q in the output", got, "is no longer restricted")
	}
}
