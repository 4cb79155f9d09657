package sesam_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

const denyOperators = `{"id":2,"type":"GROUP","permissions":{"deny":"f---"}}`

var deniableLists = map[fsm.RemoteKind]string{
	fsm.ServerClient:    "clients",
	fsm.ServerTask:      "backups/findTasks",
	fsm.ServerSchedule:  "schedules",
	fsm.ServerDatastore: "datastores",
}

// watchForDenials returns a cluster that has taken over a server with the operator otto.
func watchForDenials(t *testing.T, flags ...string) (*cluster, *server) {
	t.Helper()
	c, s := newCluster(t), startIdleServer(t, flags...)
	c.add("v1", s)
	c.manage("v1", func(u *command.UpdateServer) { u.TakeOver = true })
	c.inSync("v1")

	return c, s
}

// addList creates a list for ORIGIN/OBJECT, and returns the function that deletes it.
func (s *server) addList(target, entries string) (remove func()) {
	origin, object, _ := strings.Cut(target, "/")
	body := fmt.Sprintf(`{"origin":%q,"object":%q,"value":[%s]}`, origin, object, entries)
	id := s.steer(http.MethodPost, "api/acls/create", body).(map[string]any)["id"]

	return func() { s.steer(http.MethodPost, "api/acls/delete", fmt.Sprint(id)) }
}

func (c *cluster) awaitHidden(user, want string) {
	c.t.Helper()
	c.until(fmt.Sprintf("exactly %q is hidden from %s", want, user), func(v *fsm.View) bool {
		u, _ := v.Users.Named(user)
		var hidden []string
		for m := range v.RemoteObjects.All() {
			if deniableLists[m.Kind] != "" && m.Remote != "0" && v.CheckAccessOf(u, v.GuardsOf(m)...) != nil {
				hidden = append(hidden, m.Name)
			}
		}

		slices.Sort(hidden)
		return strings.Join(hidden, " ") == want
	})
}

// wantNoMoreThanServer asks the server as otto.
func (c *cluster) wantNoMoreThanServer(s *server, what string) {
	c.t.Helper()
	v, client := c.view(), s.newClient()
	client.Access.Account, client.Access.Password = "otto", "Otto-Lilienthal-1"
	defer client.Close(c.t.Context())
	otto, _ := v.Users.Named("otto")

	for kind, path := range deniableLists {
		shown := map[string]bool{}
		note := func(o rest.Object) { shown[o.Text("name")] = true }
		if err := client.ForEach(c.t.Context(), rest.PathV2+path, nil, note); err != nil {
			c.t.Fatal(err)
		}

		for _, m := range sesamsync.RemoteObjectsOf(v.Tables, "v1", kind) {
			if !shown[m.Name] && v.CheckAccessOf(otto, v.GuardsOf(m)...) == nil {
				c.t.Errorf("%s: the cluster shows %s %s, which the server hides", what, kind, m.Name)
			}
		}
	}
}

const allDemoClients = "db-1 db-dump mail mail-1 web-1 web-files"

func TestDenialsHideAtLeastWhatTheServerHides(t *testing.T) {
	for _, flags := range []string{"--denial-wins", "--denial-wins=false --separate-task-lists=false"} {
		c, s := watchForDenials(t, strings.Fields(flags)...)
		grant := fmt.Sprintf(`{"id":%d,"type":"USER","permissions":{"allow":"f---"}}`, s.user("otto").ID)
		denyOtto := strings.Replace(grant, `"allow":"f`, `"deny":"r`, 1)

		s.addList("Clients/2", "")
		s.addList("Tasks/mail", "")
		for target, want := range map[string]string{
			"Clients/1":            "web-1 web-files",
			"ClientsDao/2":         "db-1 db-dump",
			"CLIENTS/3":            "mail mail-1",
			"Clients/-1":           allDemoClients,
			"Locations/1":          "db-1 db-dump web-1 web-files",
			"LocationsDao/2":       "mail mail-1",
			"Locations/-1":         allDemoClients,
			"Tasks/3":              "mail",
			"Tasks/db-dump":        "db-dump",
			"Tasks/-1":             "db-dump mail web-files",
			"TaskGroups/DAILY":     "db-dump web-files",
			"Schedules/DAILY-INCR": "DAILY-INCR",
			"DataStores/STORE-1":   "STORE-1",
		} {
			for _, entries := range []string{denyOtto, grant + "," + strings.ToLower(denyOperators)} {
				remove := s.addList(target, entries)
				c.awaitHidden("otto", want)
				c.awaitHidden("ada", "")
				c.wantNoMoreThanServer(s, flags+" "+target+" "+entries)

				remove()
				c.awaitHidden("otto", "")
			}
		}
	}
}

func TestDenialsFollowTheServer(t *testing.T) {
	c, s := watchForDenials(t)
	s.addList("Locations/2", denyOperators)
	s.addList("Clients/77", denyOperators)
	c.awaitHidden("otto", "mail mail-1")

	s.steer(http.MethodPost, "api/locations/create", `{"id":9,"name":"MUC","parentId":2}`) // a second MUC
	s.steer(http.MethodPost, "api/clients/create", `{"name":"new","location":{"id":9}}`)
	s.steer(http.MethodPost, "api/clients/create", `{"name":"late","id":77}`)
	c.awaitHidden("otto", "late mail mail-1 new")

	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["locations"],"status":403}]}`)
	c.awaitHidden("otto", "db-1 db-dump late mail mail-1 new web-1 web-files")

	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["acls"],"set":{"value":"?"}}]}`)
	c.awaitHidden("ada", "db-1 db-dump late mail mail-1 new web-1 web-files")
	c.awaitHidden("chief", "")
}

func TestNewMonitorKeepsListsOfUnreadObjects(t *testing.T) {
	c, s := watchForDenials(t)
	s.addList("Clients/2", denyOperators)
	c.awaitHidden("otto", "db-1 db-dump")

	s.steer(http.MethodPut, "lacks", `{"calls":[{"paths":["clients","users"],"status":403}]}`)
	s.steer(http.MethodPost, "api/users/create", `{"name":"bcm","groups":["SUPERUSER"],"password":"Other-Login-1"}`)
	c.do("user:chief", &command.UpdateServer{ID: "v1", Account: new("bcm"), Password: new(c.seal("Other-Login-1"))})

	has := func(v *fsm.View, list string) bool {
		return v.RemoteObjects.Has(fsm.RemoteObjectID("v1", fsm.ServerACL, list))
	}

	c.until("the list is read by its id", func(v *fsm.View) bool { return has(v, "clients/#2") })
	if !has(c.view(), "clients/db-1") {
		t.Error("the list of db-1 is forgotten")
	}

	s.addList("Clients/1", denyOperators)
	c.awaitHidden("otto", "db-1 db-dump web-1 web-files")

	s.steer(http.MethodPut, "lacks", `{}`)
	c.until("the lists have names", func(v *fsm.View) bool { return has(v, "clients/web-1") && !has(v, "clients/#2") })
}
