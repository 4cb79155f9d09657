package sesam_test

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// A password that a server refuses doesn't block the others.
func TestRefusedPasswordBlocksNoOther(t *testing.T) {
	t.Parallel()

	c := newCluster(t)
	s := startServer(t, "--password-policy=complex")
	c.add("v1", s)
	c.manage("v1", nil)
	c.inSync("v1")
	c.user("weak", "simple", fsm.Operators)
	c.user("strong", horse, fsm.Operators)

	c.until("one password waits", func(v *fsm.View) bool {
		sv, _ := v.Servers.Get("v1")
		_, waits := v.Passwords.Get("u-weak")
		return waits &&
			!v.Passwords.Has("u-strong") &&
			len(sv.Sync.Refused) == 1 &&
			strings.Contains(sv.Sync.Error, "user weak")
	})

	if !s.letsIn("strong", horse) {
		t.Error("the other password was not set")
	}
}

// The cluster keeps a password until it has seen the server after the change. Otherwise the
// change could look like a reset on the server, when the password is no longer known.
func TestPasswordIsKeptUntilTheChangeIsReported(t *testing.T) {
	t.Parallel()

	c := newCluster(t)
	s := startServer(t)
	c.add("v1", s)
	c.manage("v1", nil)
	c.user("ada", horse, fsm.Operators)
	c.inSync("v1")

	c.losesReports.Store(true)
	c.do("user:chief", &command.UpdateUser{ID: "u-ada", Password: new("other"), Secret: c.seal(staple)})
	c.until("the order has ended", func(*fsm.View) bool {
		return s.letsIn("ada", staple) && c.view().Jobs.Count("sync", "v1") == 0
	})

	p, ok := c.view().Passwords.Get("u-ada")
	if !ok || len(p.Sealed) == 0 {
		t.Fatal("the password was forgotten before the change was reported")
	}

	c.losesReports.Store(false)
	c.inSync("v1")
	if _, waits := c.view().Passwords.Get("u-ada"); waits {
		t.Error("the password still waits after the change was reported")
	}
}
