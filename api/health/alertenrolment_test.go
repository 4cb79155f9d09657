package health_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// enrol creates a token for the machine db-1. The token's id is also the hash of its secret.
func enrol(t *testing.T, env *resttest.Env, id string) {
	client := fsm.NewClient{ID: "new", Name: "db-1", Repository: fsm.NewRepository{ID: "r-new", Password: []byte("x")}}
	env.Must(t, "user:admin", &command.CreateToken{
		ID:        id,
		Kind:      fsm.JoinToken,
		Hash:      []byte(id),
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: &fsm.Enrolment{New: &client},
	})
}

// joinAgent lets a machine join with a token whose id is also the hash of its secret.
func joinAgent(t *testing.T, env *resttest.Env, token, name string) {
	roles := []string{fsm.RoleClient}
	env.Must(t, "system:join", &command.JoinNode{
		Token:  token,
		Secret: []byte(token),
		Key:    []byte("key"),
		Node: fsm.NewNode{
			ID:          name,
			Understands: fsm.Version,
			Name:        name,
			Roles:       roles,
		},
		Certificate: fsm.Certificate{ID: "c", Roles: roles, NotAfter: table.At(env.Clock())},
	})
}

// rotateCA begins a rotation, which revokes the join tokens.
func rotateCA(t *testing.T, env *resttest.Env) {
	root := fsm.Root{PEM: []byte("new"), Key: []byte("key")}
	env.Must(t, "user:admin", &command.RotateCA{Step: fsm.BeginRotation, New: root, Force: true})
	env.Mentions(t, "/v1/join-tokens?revoked=true", `"missed"`, true)
}

func missEnrolment(t *testing.T, env *resttest.Env) {
	enrol(t, env, "missed")
	env.Tick(72 * time.Hour)
}

func TestMachineThatNeverJoins(t *testing.T) {
	tests := []struct {
		name   string
		alerts int
		then   func(*testing.T, *resttest.Env)
	}{
		{"it is enrolled again", 1, func(t *testing.T, env *resttest.Env) { enrol(t, env, "second") }},
		{"it misses a second enrolment", 1, func(t *testing.T, env *resttest.Env) {
			enrol(t, env, "second")
			env.Tick(2 * time.Hour)
		}},
		{"a client gets its name", 1, func(t *testing.T, env *resttest.Env) {
			env.Want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)
		}},
		{"an existing client misses one too", 2, func(t *testing.T, env *resttest.Env) {
			env.Want(t, 201, "POST", "/v1/clients/cl1/enroll", "{}")
			env.Tick(2 * time.Hour)
		}},
		{"another machine still has time", 1, func(t *testing.T, env *resttest.Env) {
			env.Want(t, 201, "POST", "/v1/clients/other/enroll", "{}")
		}},
		{"a rotation takes the time of another one", 2, func(t *testing.T, env *resttest.Env) {
			env.Enrol(t, "other", "{}")
			rotateCA(t, env)
		}},
		{"its token is revoked", 0, func(t *testing.T, env *resttest.Env) {
			env.Must(t, "user:admin", &command.RevokeToken{ID: "missed"})
		}},
		{"a rotation revokes its token", 1, func(t *testing.T, env *resttest.Env) {
			rotateCA(t, env)
			env.Want(t, 201, "POST", "/v1/clients/other/enroll", "{}") // drops old tokens
		}},
		{"a rotation and then a user revoke its token", 0, func(t *testing.T, env *resttest.Env) {
			rotateCA(t, env)
			env.Want(t, 204, "DELETE", "/v1/join-tokens/missed", "")
		}},
		{"it joins and is renamed", 0, func(t *testing.T, env *resttest.Env) {
			rotateCA(t, env)
			enrol(t, env, "unused")
			enrol(t, env, "second")
			joinAgent(t, env, "second", "db-1")
			env.Want(t, 200, "PATCH", "/v1/clients/db-1", `{"name":"db-2"}`)
			env.Tick(2 * time.Hour)
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			env := resttest.Populated(t)
			missEnrolment(t, env)
			tt.then(t, env)

			got := strings.Join(env.Alerts(t), "\n")
			if strings.Count(got, "client_not_joined") != tt.alerts {
				t.Errorf("got these alerts, want client_not_joined %d times:\n%s", tt.alerts, got)
			}

			limited := env.Want(t, 201, "POST", "/v1/api-tokens", `{"clients":["cl1"]}`)["token"]
			body := env.Ask(t, "GET", "/v1/alerts", "", "Authorization", fmt.Sprint("Bearer ", limited)).Body.String()
			if !strings.Contains(body, `"items"`) || strings.Contains(body, "db-1") {
				t.Errorf("a token for cl1 got %s, want alerts without db-1", body)
			}
		})
	}
}
