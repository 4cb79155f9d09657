package setup

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
)

func TestDefaultName(t *testing.T) {
	for _, c := range []struct{ role, store, taken, want string }{
		{fsm.RoleStorage, "", "", "nas"},
		{fsm.RoleStorage, "", "nas", "nas-storage"},
		{fsm.RoleStorage, "/mnt/usb/bcm", "", "nas-usb"},
		{fsm.RoleStorage, "/media/ada/My Passport (2)/bcm", "", "nas-My-Passport-2"},
		{fsm.RoleStorage, "/bcm", "", "nas-disk"},
		{fsm.RoleStorage, "/srv/usb/bcm", "nas-usb nas-usb-2", "nas-usb-3"},
		{fsm.RoleBackupManager, "", "nas", "nas-worker"},
		{fsm.RoleManager, "", "nas", "nas-manager"},
		{fsm.RoleClient, "", "nas nas-agent", "nas-agent-2"},
	} {
		wish := agentWish{roles: []string{c.role}}
		if c.store != "" {
			wish.disk = &disk{store: c.store}
		}

		isTaken := func(name string) bool { return slices.Contains(strings.Fields(c.taken), name) }
		if got := wish.defaultName("nas", isTaken); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
