package cluster

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
)

func TestShortTimeouts(t *testing.T) {
	env := fsmtest.New(t)
	env.Upgrade()

	for _, c := range []struct {
		nodes int
		lease time.Duration
		want  string
	}{
		{2000, 100 * time.Millisecond, ""},
		{2100, 300 * time.Millisecond, "300ms"},
		{2100, 1500 * time.Millisecond, "1.5s"},
		{2100, 5 * time.Second, ""},
	} {
		for n := env.View().Nodes.Len(); n < c.nodes; n++ {
			env.Join(fmt.Sprint("node-", n), fsm.RoleBackupManager)
		}

		if got := shortTimeout(env.View(), &Config{LeaderLease: c.lease}); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
