package api_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

func denyingList(name string, groups ...string) fsm.Observed {
	list := fsm.Observed{Name: name}
	for _, group := range groups {
		list.Facts.Rights = append(list.Facts.Rights, "GROUP/"+group+" allow= deny=f---")
	}

	return list
}

// withDeniedUsers returns an environment whose outsiders are an operator and an administrator.
func withDeniedUsers(t *testing.T) *resttest.HiddenEnv {
	env := resttest.WithOutsiders(t)
	cfg := env.API.Config
	cfg.Files = resttest.FakeFiles{}
	env.Rebuild(t, cfg)

	env.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-adam",
		Name:     "adam",
		Groups:   []string{fsm.Administrators},
		Password: resttest.AdminHash(),
	})
	env.Outsiders = map[string]string{"olga": env.Outsiders["olga"], "adam": "Bearer " + env.SpeaksFor(t, "u-adam")}

	return env
}

// addDeniedObjects adds a standalone server that denies objects of each kind to the outsiders.
func addDeniedObjects(t *testing.T, env *resttest.HiddenEnv) resttest.WatchedServer {
	s := env.WatchServer(t, "branch")
	var lists []fsm.Observed
	for _, name := range []string{"clients/hush-pc", "clients/hush-old", "schedules/hush-plan", "datastores/*"} {
		lists = append(lists, denyingList(name, "ADMIN", "OPERATOR", "SUPERUSER"))
	}

	s.Observe(fsm.ServerACL, lists...)
	s.SetClients("hush-pc", "hush-old", "open")
	s.Observe(fsm.ServerSchedule, resttest.ServerSchedule("NIGHT"), resttest.ServerSchedule("hush-plan"))
	s.Observe(fsm.ServerDatastore, fsm.Observed{Name: "hush-store", Used: 99, Total: 100})
	s.Observe(fsm.ServerResult, fsm.Observed{Name: "SF1", Parent: "hush-pc-all", State: "failed"},
		fsm.Observed{Name: "SF2", Parent: "hush-gone", State: "failed"})
	s.Read(resttest.Summaries{"hush-pc-all": s.Failed(s.Good(time.Hour)), "hush-old-all": s.Shrunk()})

	env.Want(t, 202, "POST", "/v1/nodes/branch/start", `{"task":"hush-pc-all"}`)
	env.Want(t, 409, "POST", "/v1/nodes/branch/start", `{"task":"hush-pc-all"}`)
	env.Want(t, 200, "PATCH", deniedTaskPath, `{"max_age":"48h"}`)
	env.Must(t, "user:admin", &command.CallServer{ID: s.ID, Method: "POST", Path: "/sep/api/v2/clients/hush-pc/x"})

	return s
}

var deniedTaskPath = "/v1/tasks/" + fsm.RemoteObjectID("id-branch", fsm.ServerTask, "hush-pc-all")

func TestNoRouteRevealsDeniedObjects(t *testing.T) {
	env := withDeniedUsers(t)
	s := addDeniedObjects(t, env)
	env.QueueAllAlerts(t)

	reads, _ := walk(t, env)
	for m := range env.Current().RemoteObjects.By("server", s.ID) {
		for _, r := range env.API.Routes {
			if r.Method == "GET" && exceptions[r.ID] == "" && pathParameter.MatchString(r.Path) {
				reads = append(reads, goldenRequest{r.ID, "GET", pathParameter.ReplaceAllString(r.Path, m.ID), ""})
			}
		}
	}

	revealing := map[string]bool{}
	for _, q := range reads {
		revealing[q.id] = revealing[q.id] || leakIn(t, env, q, "Bearer "+env.Token) != ""
		for user, authorization := range env.Outsiders {
			if leak := leakIn(t, env, q, authorization); leak != "" {
				t.Errorf("%s as %s: got %s, want no denied name", q.path, user, leak)
			}
		}
	}

	for _, id := range strings.Fields(`listClients getClient listTasks listSchedules listRepositories getRepository
		listBackups getBackup listJobs listAlerts listNotifications listEvents listProtection listNodeObjects`) {
		if !revealing[id] {
			t.Errorf("%s as a superuser: got no denied name, want one", id)
		}
	}
}

func TestNoStreamRevealsDeniedObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := withDeniedUsers(t)
		streams := map[bool]*resttest.Listener{
			true:  env.Listen(t, ""),
			false: env.Listen(t, "", "Authorization", env.Outsiders["adam"]),
		}

		synctest.Wait() // a stream only sends what changes after it has opened
		addDeniedObjects(t, env)
		for want, l := range streams {
			events, _ := l.All()
			text := fmt.Sprint(events)
			if hiddenName.MatchString(text) != want || !strings.Contains(text, "branch") {
				t.Errorf("got %q, want denied names: %t", hiddenName.FindString(text), want)
			}
		}
	})
}

func TestDenialConcernsOnlyItsObject(t *testing.T) {
	env := withDeniedUsers(t)
	addDeniedObjects(t, env)
	env.WatchServer(t, "other").SetClients("hush-pc")

	const explain = "/v1/access/explain?right=data:read&object="
	for _, c := range []struct {
		status                   int
		method, path, body, says string
	}{
		{403, "POST", "/v1/nodes/branch/start", `{"task":"hush-old-all"}`, "of server branch denies"},
		{403, "PATCH", deniedTaskPath, `{"max_age":"9h"}`, "of server branch denies"},
		{202, "POST", "/v1/nodes/branch/start", `{"task":"open-all"}`, ""},
		{202, "POST", "/v1/nodes/other/start", `{"task":"hush-pc-all"}`, ""},
		{200, "GET", "/v1/events?q=hush-pc-all", "", "total:1"},
		{200, "GET", "/v1/clients?q=hush", "", "total:1"},
		{200, "GET", "/v1/clients/hush-pc", "", "origin:other"},
		{200, "GET", explain + "clients/hush-pc", "", "denies it on branch"},
		{200, "GET", explain + "tasks/branch/hush-pc-all", "", "allowed:false"},
		{201, "POST", "/v1/clients", `{"name":"hush-pc"}`, ""},
		{200, "PUT", "/v1/acls/clients/hush-pc", `{"users":["olga"]}`, "is standalone server:other"},
	} {
		got := fmt.Sprint(env.Want(t, c.status, c.method, c.path, c.body, "Authorization", env.Outsiders["adam"]))
		if !strings.Contains(got, c.says) || strings.Contains(got, "server:branch") && c.method == "PUT" {
			t.Errorf("%s %s: got %s, want %q", c.method, c.path, got, c.says)
		}
	}
}

func TestProxyAccountMustShareDenials(t *testing.T) {
	env := withDeniedUsers(t)
	s := addDeniedObjects(t, env)
	accounts := []fsm.GroupAccount{{Group: fsm.Administrators, Account: "deputy", Password: []byte("x")}}
	env.Must(t, "user:admin", &command.UpdateServer{ID: s.ID, Accounts: &accounts})

	for group, want := range map[string]string{"ADMIN": "deputy", "SUPERUSER": "", "Support": ""} {
		s.Observe(fsm.ServerUser, fsm.Observed{Name: "deputy", Facts: fsm.Facts{Groups: []string{group}}})

		v := env.Current()
		server, _ := v.Servers.Get(s.ID)
		adam, _ := v.Users.Named("adam")

		got, err := sesamsync.AccountOf(v.Tables, server, v.Access(adam))
		if got.Account != want || (err == nil) != (want != "") {
			t.Errorf("with an account in %s: got %q and %v, want %q", group, got.Account, err, want)
		}
	}
}
