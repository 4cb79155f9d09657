package api_test

import (
	"context"
	"testing"
	"time"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/pki"
)

// laggingFollower is a manager whose own state is behind the leader's.
type laggingFollower struct {
	*resttest.SoloCluster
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

	return f.SoloCluster.View(ctx, fresh)
}

// fallBehind turns the manager into a follower that has only the local state and no leader.
func fallBehind(t *testing.T, env *resttest.Env, local *fsm.View) *laggingFollower {
	t.Helper()

	follower := &laggingFollower{SoloCluster: env.SoloCluster, local: local, isolated: true}
	env.Rebuild(t, rest.Config{Cluster: follower, Key: env.Key, Now: env.Clock})

	return follower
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
			env := resttest.New(t)
			before := env.State.Now()
			env.Want(t, 201, "POST", "/v1/users", `{"name":"eve","password":"correct horse battery"}`)
			follower := fallBehind(t, env, before)

			env.Want(t, c.wantIsolated, c.method, c.path, c.body)

			follower.isolated = false
			env.Want(t, c.want, c.method, c.path, c.body)
		})
	}
}

func TestExtendToNewStorageAtLaggingFollower(t *testing.T) {
	const extend, body = "/v1/repositories/c1/extend", `{"storage":"storage-9"}`

	env := resttest.Populated(t)

	before := env.State.Now()
	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	follower := fallBehind(t, env, before)

	env.Want(t, 503, "POST", extend, body)

	follower.isolated = false
	env.Want(t, 200, "POST", extend, body)
}

// A node tries again after 429 and 503, but gives up after 401.
func TestJoinAtLaggingFollower(t *testing.T) {
	env := resttest.New(t)
	before := env.State.Now()
	valid := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["backup-storage"]`), "n8", fsm.RoleStorage)

	token, err := pki.ParseToken(valid.Token)
	if err != nil {
		t.Fatal(err)
	}

	unknown := resttest.NewNewcomer(t, pki.NewToken(false, token.Pin).String(), "n9", fsm.RoleStorage)
	follower := fallBehind(t, env, before)

	env.Want(t, 503, "POST", "/v1/join", valid.Body(t), "Authorization", "")
	env.Want(t, 503, "POST", "/v1/join", unknown.Body(t), "Authorization", "")

	follower.isolated = false
	env.Want(t, 200, "POST", "/v1/join", valid.Body(t), "Authorization", "")
	env.Want(t, 401, "POST", "/v1/join", unknown.Body(t), "Authorization", "")
}

func TestManyJoinsAtLaggingFollower(t *testing.T) {
	env := resttest.New(t)
	before := env.State.Now()
	node := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["backup-storage"]`), "n9", fsm.RoleStorage)
	fallBehind(t, env, before)

	statuses := map[int]int{}
	for range 50 {
		statuses[env.Ask(t, "POST", "/v1/join", node.Body(t), "Authorization", "").Code]++
	}

	if statuses[429] == 0 || statuses[429]+statuses[503] != 50 {
		t.Errorf("got the statuses %v, want 503 and, above the limit, 429", statuses)
	}
}

func TestFollowerWithWrongClockSignsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		wrong string
		leads bool
		want  int
	}{
		"its own clock":      {"m1", false, 503},
		"another clock":      {"n1", false, 200},
		"no better one left": {"m1", true, 200},
	} {
		t.Run(name, func(t *testing.T) {
			env := resttest.New(t)
			node := resttest.NewNewcomer(t, env.JoinToken(t, "1", `["backup-storage"]`), "n8", fsm.RoleStorage)
			env.ClockOffsets = map[string]time.Duration{c.wrong: 20 * time.Minute}
			env.ClusterStatus.IsLeader = c.leads

			env.Want(t, c.want, "POST", "/v1/join", node.Body(t), "Authorization", "")
		})
	}
}
