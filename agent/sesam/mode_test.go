package sesam_test

import (
	"net/http"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestClusterModeIsSetOnServer(t *testing.T) {
	t.Parallel()

	const path = "/bcm-ext/v1/cluster-mode"
	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	await := func(want fsm.ClusterMode) {
		t.Helper()
		c.until("the server is "+string(want), func(*fsm.View) bool {
			var got struct{ Mode fsm.ClusterMode }
			s.call(http.MethodGet, path, nil, &got)
			return got.Mode == want
		})
	}

	c.manage("v1", nil)
	c.inSync("v1")
	await(fsm.Managed)
	s.call(http.MethodPost, path, map[string]any{"mode": fsm.Standalone}, nil)
	await(fsm.Managed)
	c.do("user:chief", &command.UpdateServer{ID: "v1", Mode: new(fsm.Standalone)})
	await(fsm.Standalone)

	c.add("v2", startServer(t, "--cluster-mode=false"))
	c.manage("v2", nil)
	c.inSync("v2")
	for id, lacks := range map[string]bool{"v1": false, "v2": true} {
		stored, _ := c.view().Servers.Get(id)
		if why := stored.MissingCapabilities[fsm.CanClusterMode]; strings.Contains(why, "has no") != lacks {
			t.Errorf("%s: got the reason %q, want a lack: %v", id, why, lacks)
		}
	}
}
