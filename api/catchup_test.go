package api

import (
	"context"
	"testing"

	"bcm/api/rest"
	"bcm/fsm"
)

// laggingFollower is a manager whose own state is behind the leader's.
type laggingFollower struct {
	*soloCluster
	local    *fsm.View
	isolated bool // it can't reach the leader
}

func (f laggingFollower) View(ctx context.Context, fresh fsm.Freshness) (*fsm.View, error) {
	switch {
	case !fresh.IsLinearizable() && fresh.Index() <= f.local.Index:
		return f.local, nil
	case f.isolated:
		return nil, fsm.Errorf(fsm.Unavailable, "there is no leader")
	}

	return f.soloCluster.View(ctx, fresh)
}

func TestChangeAtLaggingFollower(t *testing.T) {
	for _, c := range []struct {
		name, method, path, body string
		want, wantIsolated       int
	}{
		{"change", "PATCH", "/v1/users/eve", `{"email":"eve@example.com"}`, 200, 503},
		{"removal", "DELETE", "/v1/users/eve", "", 204, 503},
		{"reference in the body", "POST", "/v1/api-tokens", `{"name":"x","user":"eve"}`, 201, 503},
		{"missing object", "DELETE", "/v1/users/nobody", "", 404, 503},
		{"missing reference", "POST", "/v1/api-tokens", `{"name":"x","user":"nobody"}`, 422, 503},
		{"read", "GET", "/v1/users/eve", "", 404, 404},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTestEnv(t)
			follower := &laggingFollower{soloCluster: w.soloCluster, local: w.State.Now(), isolated: true}
			w.want(t, 201, "POST", "/v1/users", `{"name":"eve","password":"correct horse battery"}`)
			w.rebuild(t, rest.Config{Cluster: follower, Key: w.key, Now: w.Clock})

			w.want(t, c.wantIsolated, c.method, c.path, c.body)

			follower.isolated = false
			w.want(t, c.want, c.method, c.path, c.body)
		})
	}
}
