package accessapi_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

func TestListGivesNoAccessWithoutARole(t *testing.T) {
	env := resttest.New(t)
	s := env.WatchServer(t, "sesam-1")
	object := func(name string, facts fsm.Facts) fsm.Observed {
		facts.Enabled = true
		return fsm.Observed{Name: name, Remote: "id-" + name, Facts: facts}
	}

	s.SetClients("db-1")
	s.Observe(fsm.ServerGroup, object("Night", fsm.Facts{HasRoles: true}), object("BACKUP", fsm.Facts{HasRoles: true}))
	s.Observe(fsm.ServerUser,
		object("nina", fsm.Facts{Groups: []string{"Night"}}),
		object("otto", fsm.Facts{Groups: []string{"BACKUP", "Night"}}),
		object("rosa", fsm.Facts{}))

	env.Want(t, 200, "PATCH", "/v1/nodes/"+s.ID, `{"cluster_mode":"managed","take_over":true}`)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)

	wantAnswer(t, env, `PUT /v1/acls/clients/db-1 {"groups":["Night"]}`, 200, `"gain":["otto"],"without_role":["nina"]`)
}
