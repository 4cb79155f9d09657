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
	if got.Code != 1 || got.Out != "user a is removed\n" || got.Err != "bcm: not b\n" || len(w.Requests) != 2 {
		t.Errorf("%+v, asked %q", got, w.Requests)
	}
}
