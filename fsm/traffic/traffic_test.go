package traffic_test

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/traffic"
)

func TestOnlyCurrentReportsProveANodeIdle(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.Join("via", fsm.RoleSesam)
	env.Join("other", fsm.RoleSesam)
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Via: new("via")},
		&command.UpdateNode{ID: "via", Mode: new(fsm.Draining)})

	now := env.View().At
	groups := []traffic.Group{{Count: 2}, {Route: traffic.Route{Tunnel: "via"}, Count: 3}}
	for _, c := range []struct {
		node    string
		report  traffic.Report
		count   int
		unknown string
	}{
		{"m1", traffic.Report{AsOf: now, Recent: true, Groups: groups}, 5, ""},
		{"via", traffic.Report{AsOf: now, Recent: true, Groups: groups}, 3, ""},
		{"via", traffic.Report{AsOf: now, Recent: true}, 0, ""},
		{"via", traffic.Report{AsOf: now - 1, Recent: true}, 0, "has not confirmed"},
		{"via", traffic.Report{AsOf: now}, 0, "doesn't answer"},
		{"m1", traffic.Report{AsOf: now, Groups: groups}, 0, "doesn't answer"},
		{"m1", traffic.Report{Recent: true}, 0, "doesn't count"},
		{"other", traffic.Report{}, 0, ""},
	} {
		got := traffic.Reports(func(string) traffic.Report { return c.report }).Through(env.View(), env.Node(c.node))
		idle := c.count == 0 && c.unknown == ""
		why := strings.Join(got.Unknown, "")
		if got.Count() != c.count || got.IsIdle() != idle || !strings.Contains(why, c.unknown) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
