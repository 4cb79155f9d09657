package daemon

import (
	"path/filepath"
	"slices"
	"testing"

	"bcm/agent"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/config"
	"bcm/fsm"
)

// Managers that don't respond are searched at the seeds, under their host names, and on the
// hosts used for joining, on all ports that managers had.
func TestOtherAddresses(t *testing.T) {
	id, err := agent.OpenIdentity(filepath.Join(t.TempDir(), "identity"), "n")
	bcmtest.Check(t, err)
	bcmtest.Check(t, id.SetManagers([]fsm.Peer{
		{ID: "m1", Address: "10.0.0.1:7444"},
		{ID: "m2", Address: "manager-2:17444"},
	}))

	bcmtest.Check(t, id.SetManagerNames([]string{"localhost", "manager-2"}))
	c := config.Config{
		Seeds: []string{"10.9.0.1", "[2001:db8::1]", "manager-9:17444"},
		Join:  []string{"10.0.0.1:7443", "first.example.org"},
	}

	want := []string{"10.9.0.1:7444", "[2001:db8::1]:7444", "manager-9:17444",
		"manager-2:7444", "10.0.0.1:17444", "first.example.org:7444", "first.example.org:17444"}
	if got := otherAddresses(c, id); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
