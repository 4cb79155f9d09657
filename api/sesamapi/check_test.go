package sesamapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestCheckWritesOnlyWithRightsForUsers(t *testing.T) {
	env := resttest.New(t)
	env.SetServers(t, resttest.FakeServers{})
	env.AddServer(t, "v1", "sesam-1")
	env.Want(t, 201, "POST", "/v1/groups", `{"name":"Nodes","rank":10,"rights":["nodes:read","nodes:write"]}`)
	env.Must(t, "system:test", &command.CreateUser{
		ID:       "low",
		Name:     "low",
		Groups:   []string{"Nodes"},
		Password: resttest.AdminHash(),
	})

	const path = "/v1/nodes/sesam-1/check"
	low := []string{"Authorization", "Bearer " + env.SpeaksFor(t, "low")}
	env.Want(t, 403, "POST", path, `{"write":true}`, low...)

	limited := fmt.Sprint(env.Want(t, 200, "POST", path, `{}`, low...))
	whole := fmt.Sprint(env.Want(t, 200, "POST", path, `{"write":true}`))
	if strings.Contains(limited, "no route") || !strings.Contains(whole, "no route") {
		t.Errorf("got %s and %s, want the error only in the second", limited, whole)
	}
}

func TestAdviceForConflictBetweenServers(t *testing.T) {
	env := resttest.New(t)
	for _, name := range []string{"a", "b"} {
		env.AddServer(t, name, name)
		eve := []fsm.Observed{{Name: "eve", Facts: fsm.Facts{Comment: name}}}
		env.Must(t, "node:m1", &command.ObserveObjects{Server: name, Kind: fsm.ServerUser, Objects: eve})
	}

	env.Mentions(t, "/v1/alerts", "user eve on a and b", true)
	env.Mentions(t, "/v1/sync/conflicts", `"origin":"cluster"`, false)
	env.Mentions(t, "/v1/sync/conflicts", `"decisions":["take","local"]`, true)
	env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve", `{"kind":"user","name":"eve","take":"a"}`)
}
