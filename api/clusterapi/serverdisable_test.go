package clusterapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
)

func withTwoServers(t *testing.T) *resttest.Env {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.AddServer(t, "v2", "sesam-2")

	return env
}

// wantInAnswers checks that the answer for each path contains a text.
func wantInAnswers(t *testing.T, env *resttest.Env, texts map[string]string) {
	t.Helper()
	for path, want := range texts {
		if got := env.Ask(t, "GET", path, "").Body.String(); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s in it", path, got, want)
		}
	}
}

func TestUsersOfDisabledServersLeaveTheLists(t *testing.T) {
	env := withTwoServers(t)
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"enabled":false}`)
	wantInAnswers(t, env, map[string]string{
		"/v1/users?q=local":         `"origins":["sesam-2"]`,
		"/v1/users/local":           `"origin":"sesam-2"`,
		"/v1/users?origin=sesam-1":  `"total":0`,
		"/v1/tasks?origin=sesam-1":  `"stale":true`,
		"/v1/nodes?enabled=false":   `"total":1}`,
		"/v1/nodes?status=disabled": `"enabled":false`,
		"/v1/sync?q=sesam-1":        `"status":"disabled"`,
		"/v1/sync/conflicts":        `"origin":"sesam-2"`,
		"/v1/nodes/sesam-1/events":  `"server.disable"`,
	})

	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-2", `{"enabled":false}`)
	wantInAnswers(t, env, map[string]string{"/v1/users?q=local": `"total":0`, "/v1/sync/conflicts": `"total":0`})

	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"enabled":true}`)
	wantInAnswers(t, env, map[string]string{"/v1/users?q=local": `"origins":["sesam-1"]`})
}

func TestPausedServersNameMissedWithdrawals(t *testing.T) {
	for change, reason := range map[string]string{
		`{"enabled":false}`:      "it is disabled",
		`{"mode":"maintenance"}`: "it is in maintenance",
	} {
		env := withTwoServers(t)
		env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed","take_over":true}`)
		env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", change)
		env.Want(t, 200, "PATCH", "/v1/users/local", `{"enabled":false}`)

		wantInAnswers(t, env, map[string]string{
			"/v1/sync":               `"missed_withdrawals":1`,
			"/v1/sync?q=sesam-1":     reason,
			"/v1/sync/sesam-1/diff":  `"missed_withdrawals":["user local was disabled"]`,
			"/v1/users/local":        `"pending":["sesam-1"]`,
			"/v1/nodes?mode=managed": `"total":1}`,
		})
	}
}

func TestDisablingRefusals(t *testing.T) {
	env := withTwoServers(t)
	env.Want(t, 409, "PATCH", "/v1/nodes/m1", `{"enabled":false}`)
	env.Want(t, 422, "PATCH", "/v1/nodes/sesam-1", `{"enabled":false,"site":"x"}`)
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed"}`)

	for _, server := range []string{"sesam-1", "sesam-2", "sesam-2"} {
		env.Want(t, 200, "PATCH", "/v1/nodes/"+server, `{"enabled":false}`)
	}

	env.Want(t, 409, "POST", "/v1/sync", `{"nodes":["sesam-1"]}`)
	env.Want(t, 200, "POST", "/v1/sync", `{}`)
	env.Want(t, 409, "PATCH", "/v1/nodes/sesam-2", `{"cluster_mode":"managed"}`)
	env.Want(t, 204, "DELETE", "/v1/nodes/sesam-2", "")
}

// Imported users and groups keep their ids from the server, but belong to the cluster.
func TestImportedUsersOfDisabledServersStay(t *testing.T) {
	env := withTwoServers(t)
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed","take_over":true}`)
	env.Want(t, 200, "PATCH", "/v1/users/local", `{"groups":["Auditors"]}`)
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"enabled":false}`)
	wantInAnswers(t, env, map[string]string{"/v1/users?group=Auditors&q=local": `"name":"local"`})
}
