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

func TestManagingTakesOverUnlessDeclined(t *testing.T) {
	for body, origins := range map[string]string{
		`{"cluster_mode":"managed"}`:                   `"origins":["cluster","sesam-1"]`,
		`{"cluster_mode":"managed","take_over":false}`: `"origins":["sesam-1"]`,
	} {
		env := resttest.New(t)
		s := env.WatchServer(t, "sesam-1")
		facts := fsm.Facts{Enabled: true, Groups: []string{"BACKUP"}}
		s.Observe(fsm.ServerGroup, fsm.Observed{Name: "BACKUP", Facts: fsm.Facts{Enabled: true, HasRoles: true}})
		s.Observe(fsm.ServerUser, fsm.Observed{Name: "otto", Facts: facts})

		env.Want(t, 200, "PATCH", "/v1/nodes/"+s.ID, body)
		wantAnswer(t, env, "GET /v1/users/otto", 200, origins)
	}
}
