package command_test

import (
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestRemoveSeveral(t *testing.T) {
	w := clitest.New(t).On("DELETE /v1/users/a", 204, "").
		On("DELETE /v1/users/b", 409, `{"status":409,"code":"conflict","detail":"not b"}`).
		On("DELETE /v1/users/c", 204, "")
	got := w.Run("user", "remove", "a", "b", "c", "-y")
	if got.Code != 1 || got.Out != "user a is removed\n" {
		t.Errorf("got %+v, want exit code 1 and the output %q", got, "user a is removed\n")
	}
	if got.Err != "bcm: not b\n" {
		t.Errorf("got %+v, want the message %q", got, "bcm: not b\n")
	}
	if w.Requests[len(w.Requests)-1] != "DELETE /v1/users/b" {
		t.Errorf("got %q, want no request after the refused one", w.Requests)
	}
}
