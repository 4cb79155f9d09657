package accessapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestObjectsThatOnlyAServerHas(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.Must(t, "user:admin", &command.CreateUser{ID: "u-mia", Name: "mia", FullName: "Mia Müller"})

	for kind, objects := range map[fsm.RemoteKind][]fsm.Observed{
		fsm.ServerClient: {{Name: "far"}},
		fsm.ServerGroup:  {{Name: "Tape"}},
		fsm.ServerUser:   {{Name: "mia"}, {Name: "otto", Facts: fsm.Facts{Groups: []string{"BACKUP", "Tape"}}}},
	} {
		env.Must(t, "node:"+resttest.MonitorOf(t, env, "v1"),
			&command.ObserveObjects{Server: "v1", Kind: kind, Objects: objects})
	}

	for request, want := range map[string]string{
		`PATCH /v1/users/otto {"enabled":false}`:   "404 .. bcm server mode sesam-1 managed --take-over",
		"DELETE /v1/groups/Tape":                   "404 .. only the SEP sesam server sesam-1 has the group",
		"GET /v1/clients/far":                      `200 .. "origin":"sesam-1"`,
		"GET /v1/groups/Tape":                      `200 .. "members":1`,
		"GET /v1/users?origin=sesam-1":             `200 .. "name":"mia"`,
		"GET /v1/users?group=backup-users":         `200 .. "name":"otto"`,
		"GET /v1/users?q=muller":                   `200 .. "name":"mia"`,
		"GET /v1/users?q=mi*ler":                   `200 .. "name":"mia"`,
		"GET /v1/users?q=ler*mi":                   `200 .. "total":0`,
		`PATCH /v1/nodes/v1 {"address":"new.lan"}`: "200 .. https://new.lan:11401",
	} {
		words := append(strings.Fields(request), "")
		status, text, _ := strings.Cut(want, " .. ")

		got := env.Ask(t, words[0], words[1], words[2])
		if fmt.Sprint(got.Code) != status || !strings.Contains(got.Body.String(), text) {
			t.Errorf("%s: got %d %s, want %s", request, got.Code, got.Body, want)
		}
	}
}
