package sesam_test

import (
	"bytes"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

const (
	horse  = "Correct-Horse-7"
	staple = "Battery-Staple-8"
)

func TestServerIsMonitored(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"5.1", "5.2"} {
		t.Run(release, func(t *testing.T) {
			c := newCluster(t)
			s := startServer(t, "--release", release, "--demo")
			shown, err := rest.Probe(t.Context(), s.URL)
			if err != nil || !strings.HasPrefix(shown.Release, release) {
				t.Errorf("before it is trusted: got %+v, %v, want no error and Release to begin with %q",
					shown, err, release)
			}

			c.add("v1", s)
			v := c.view()
			if n, _ := v.Nodes.Get("v1"); !strings.HasPrefix(n.Version, release) {
				t.Errorf("release %q", n.Version)
			}

			for _, k := range []fsm.RemoteKind{
				fsm.ServerUser, fsm.ServerGroup, fsm.ServerClient, fsm.ServerTask,
				fsm.ServerSchedule, fsm.ServerDatastore,
			} {
				if len(sesamsync.RemoteObjectsOf(v.Tables, "v1", k)) == 0 {
					t.Errorf("no %s was read", k)
				}
			}

			for _, m := range sesamsync.RemoteObjectsOf(v.Tables, "v1", fsm.ServerUser) {
				if strings.Contains(string(m.Doc), "password") || strings.Contains(string(m.Doc), "hash") {
					t.Errorf("the state has a secret: got %s, want no %q in m.Doc and no %q in m.Doc",
						m.Doc, "password", "hash")
				}
			}

			m, _ := v.RemoteObject("v1", fsm.ServerSchedule, "WEEKLY-FULL")
			switch {
			case m == nil:
				t.Error("start times: m is nil, want a value")
			case m.Zone != "Europe/Berlin":
				t.Errorf("start times: m.Zone = %q, want Europe/Berlin", m.Zone)
			case !reflect.DeepEqual(m.Calendar, []calendar.Rule{{Weekdays: []string{"sat"}, At: []string{"17:00"}}}):
				t.Errorf("start times: m.Calendar = %+v, want %+v",
					m.Calendar, []calendar.Rule{{Weekdays: []string{"sat"}, At: []string{"17:00"}}})
			}

			// the second through its group
			for task, want := range map[string]string{"mail": "[WEEKLY-FULL]", "db-dump": "[DAILY-INCR]"} {
				m, _ := v.RemoteObject("v1", fsm.ServerTask, task)
				if m == nil || fmt.Sprint(m.Schedules) != want {
					t.Errorf("schedules of %s: %+v", task, m)
				}
			}

			before := len(sesamsync.RemoteObjectsOf(v.Tables, "v1", fsm.ServerClient))
			s.call(http.MethodPost, "/sep/api/v2/clients/create", map[string]any{"name": "new-client"}, nil)
			c.until("a new client is seen", func(v *fsm.View) bool {
				return len(sesamsync.RemoteObjectsOf(v.Tables, "v1", fsm.ServerClient)) == before+1
			})
			s.kill()

			c.until("the server is offline", func(v *fsm.View) bool {
				n, _ := v.Nodes.Get("v1")
				return n.Status == fsm.Offline
			})

			if len(sesamsync.RemoteObjectsOf(c.view().Tables, "v1", fsm.ServerClient)) != before+1 {
				t.Error("its objects were removed")
			}
		})
	}
}

func TestManagedServerFollows(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	c.manage("v1", nil)
	c.inSync("v1")
	c.user("ada", horse, fsm.Operators)
	c.inSync("v1")

	u := s.user("ada")
	switch {
	case u == nil:
		t.Fatal("on the server: u is nil, want a value")
	case !u.Enabled:
		t.Fatal("on the server: u.Enabled = false, want true")
	case len(u.Groups) != 1:
		t.Fatalf("on the server: u.Groups = %+v, want a length of 1", u.Groups)
	case u.Groups[0].Name != "OPERATOR":
		t.Fatalf("on the server: u.Groups[0].Name = %q, want OPERATOR", u.Groups[0].Name)
	case !s.letsIn("ada", horse):
		t.Fatal("on the server: s.letsIn(ada, horse) = false, want true")
	}
	if c.view().Passwords.Has("u-ada") {
		t.Error("the password is still stored")
	}

	hash := "other"
	c.do("user:chief", &command.UpdateUser{ID: "u-ada", Password: &hash, Secret: c.seal(staple)})
	c.until("the new password is there", func(v *fsm.View) bool { return !v.Passwords.Has("u-ada") })

	if s.letsIn("ada", horse) || !s.letsIn("ada", staple) {
		t.Error("the password was not changed")
	}

	s.post("users/update", members{"id": s.user("ada").ID, "groups": []string{"ADMIN"}})
	c.until("drift is repaired", func(*fsm.View) bool { return s.in("ada", "OPERATOR") })
	s.call(http.MethodPost, "/sep/api/v2/users/create",
		map[string]any{"name": "intruder", "enabled": true, "password": "Evil-Evil-9"}, nil)

	c.until("a user created on the server is disabled", func(*fsm.View) bool {
		u := s.user("intruder")
		return u != nil && !u.Enabled
	})

	c.do("user:chief", &command.RemoveUser{ID: "u-ada"})
	c.until("a removed user is removed there", func(*fsm.View) bool { return s.user("ada") == nil })
	u = s.user("Administrator")
	if u == nil || !u.Enabled {
		t.Error("the server's own account was changed")
	}
}

func TestStandaloneServerIsLeftAlone(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	c.manage("v1", nil)
	c.inSync("v1")
	alone := fsm.Standalone
	c.do("user:chief", &command.UpdateServer{ID: "v1", Mode: &alone})
	c.user("bob", horse, fsm.Operators)
	s.call(http.MethodPost, "/sep/api/v2/clients/create", map[string]any{"name": "later"}, nil)

	c.until("it is still monitored", func(v *fsm.View) bool {
		_, ok := v.RemoteObject("v1", fsm.ServerClient, "later")
		return ok
	})

	if s.user("bob") != nil {
		t.Error("a user was created on a standalone server")
	}

	c.manage("v1", nil)
	c.inSync("v1")
	if s.user("bob") == nil {
		t.Error("a user is missing after the server was managed again")
	}
}

func TestDriftIsReported(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	only := fsm.ReportDrift
	c.user("ada", horse, fsm.Operators)
	c.manage("v1", func(u *command.UpdateServer) { u.Policy = &only })
	c.inSync("v1")
	s.call(http.MethodPost, "/sep/api/v2/users/update", map[string]any{"id": s.user("ada").ID, "enabled": false}, nil)

	c.until("drift is reported", func(v *fsm.View) bool {
		sv, _ := v.Servers.Get("v1")
		return len(sv.Sync.Drift) == 1
	})

	c.user("bob", horse, fsm.Operators)
	c.until("the cluster's own changes arrive", func(*fsm.View) bool { return s.user("bob") != nil })
	if s.user("ada").Enabled {
		t.Error("drift was repaired although it should only be reported")
	}

	c.do("user:chief", &command.RetrySync{IDs: []string{"v1"}})
	c.until("it is repaired when a user asks for it", func(*fsm.View) bool { return s.user("ada").Enabled })
}

// After a restore the cluster knows less about a server than it was told, and the server must
// go back to what the older state wants.
func TestServerFollowsARestoredState(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.user("ada", horse, fsm.Operators)
	c.add("v1", s)
	c.manage("v1", nil)
	c.inSync("v1")

	var old bytes.Buffer
	if err := c.view().WriteSnapshot(&old); err != nil {
		t.Fatal(err)
	}

	c.user("late", horse, fsm.Operators)
	c.inSync("v1")
	if !s.letsIn("late", horse) {
		t.Fatal("the server does not know a new user")
	}

	c.restore(&old)
	c.until("the server follows", func(*fsm.View) bool {
		late := s.user("late")
		return late == nil || !late.Enabled
	})

	c.inSync("v1")
}

// A call that always fails doesn't block the others.
func TestFailingCallBlocksNoOther(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]map[string]any{
		"no answer":  {"disconnect_rate": 1},
		"no session": {"error_rate": 1, "error_status": 401},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			c, s := newCluster(t), startServer(t)
			c.user("leaver", horse, fsm.Operators)
			c.add("v1", s)
			c.manage("v1", nil)
			c.inSync("v1")

			fault["paths"] = []string{"/sep/api/v2/groups/create"}
			if code := s.call(http.MethodPut, "/sesamsim/v1/faults", fault, nil); code != http.StatusOK {
				t.Fatalf("faults: got %d, want %v", code, http.StatusOK)
			}

			c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Night shift"})
			c.do("user:chief", &command.RemoveUser{ID: "u-leaver"})
			c.until("the removed user is gone", func(*fsm.View) bool { return s.user("leaver") == nil })
			c.until("the failure is reported", func(v *fsm.View) bool {
				sv, _ := v.Servers.Get("v1")
				return strings.Contains(sv.Sync.Error, "Night shift") && sv.Error == ""
			})
		})
	}
}

func TestAccessListsAreSynced(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	s.call(http.MethodPost, "/sep/api/v2/clients/create", map[string]any{"name": "web"}, nil)
	c.add("v1", s)
	c.do("user:chief", &command.CreateClient{
		ID:         "c1",
		Name:       "web",
		Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
	})

	c.user("ada", horse, fsm.RestoreUsers)
	c.do("user:chief", &command.PutACL{
		Noun:   "clients",
		Object: "web",
		Users:  []string{"ada"},
		Groups: []string{fsm.Operators},
	})

	c.manage("v1", nil)
	c.inSync("v1")
	type list struct {
		ID            int64
		Object, Value string
	}

	lists := func() (all []list) {
		s.call(http.MethodGet, "/sep/api/v2/acls", nil, &all)
		return all
	}

	all := lists()
	switch {
	case len(all) != 1:
		t.Fatalf("all = %+v, want a length of 1", all)
	case !strings.Contains(all[0].Value, `"f---"`):
		t.Fatalf("all[0].Value = %q, want it to contain %q", all[0].Value, `"f---"`)
	case strings.Count(all[0].Value, `"type"`) != 2:
		t.Fatalf("strings.Count(all[0].Value, `type`) = %v, want 2", strings.Count(all[0].Value, `"type"`))
	}

	s.call(http.MethodPost, "/sep/api/v2/acls/update", map[string]any{"id": all[0].ID, "value": "[]"}, nil)
	c.until("the removed entries are restored", func(*fsm.View) bool {
		all := lists()
		return len(all) == 1 && strings.Contains(all[0].Value, `"f---"`)
	})

	c.do("user:chief", &command.RemoveACL{Noun: "clients", Object: "web"})
	c.until("it is gone", func(*fsm.View) bool { return len(lists()) == 0 })
}

func TestMissingCapabilities(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t, "--users=false")
	c.add("v1", s)
	sv, _ := c.view().Servers.Get("v1")
	if sv.MissingCapabilities[fsm.CanUsers] == "" || sv.MissingCapabilities[fsm.CanGroups] != "" {
		t.Errorf("lacks %v", sv.MissingCapabilities)
	}

	c.do("user:chief", &command.CreateGroup{ID: "g1", Name: "Night shift"})
	c.user("ada", horse, "Night shift")
	c.manage("v1", nil)
	c.inSync("v1")
	var groups []struct{ Name string }
	s.call(http.MethodGet, "/sep/api/v2/groups", nil, &groups)

	if len(groups) != 6 || groups[5].Name != "Night shift" {
		t.Errorf("groups %+v", groups)
	}
}

// A server that sometimes fails and is killed ends up with everything exactly once.
func TestFaultyServerComesInStep(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	c.manage("v1", nil)
	c.inSync("v1")

	code := s.call(http.MethodPut, "/sesamsim/v1/faults", map[string]any{"error_rate": 0.1}, nil)
	if code != http.StatusOK {
		t.Fatalf("faults: got %d, want %v", code, http.StatusOK)
	}

	for i := range 8 {
		c.user(fmt.Sprint("a", i), horse, fsm.BackupUsers)
	}

	s.kill()
	s.start()
	cert := c.fingerprint(s)
	c.do("user:chief", &command.UpdateServer{ID: "v1", Fingerprint: &cert}) // it generated a new one when it started
	c.inSync("v1")

	seen := make(map[string]int)
	for _, a := range s.accounts() {
		seen[a.Name]++
	}

	for i := range 8 {
		name := fmt.Sprint("a", i)
		if seen[name] != 1 || !s.letsIn(name, horse) {
			t.Errorf("%s exists %d times", name, seen[name])
		}
	}
}

func TestLaunch(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t, "--demo")
	c.add("v1", s)
	tasks := sesamsync.RemoteObjectsOf(c.view().Tables, "v1", fsm.ServerTask)
	s.call(http.MethodPut, "/sesamsim/v1/runs",
		map[string]any{"queue_time": "50ms", "run_time": "200ms", "next": []string{"SUCCESSFUL", "ERROR"}}, nil)

	for i, end := range []fsm.Status{fsm.Succeeded, fsm.Failed} {
		id := fmt.Sprint("l", i)
		c.do("user:chief", &command.CreateLaunch{ID: id, Server: "v1", Task: tasks[0].Name})
		c.until("it has ended", func(v *fsm.View) bool {
			j, _ := v.Jobs.Get(id)
			return j.Status.Ended()
		})

		if j, _ := c.view().Jobs.Get(id); j.Status != end {
			t.Errorf("launch %d is %s: got %s, want j.Status %q", i, j.Status, j.Error, end)
		}
	}

	results := 0
	for _, m := range sesamsync.RemoteObjectsOf(c.view().Tables, "v1", fsm.ServerResult) {
		if m.Parent == tasks[0].Name {
			results++
		}
	}

	if results < 2 {
		t.Errorf("%d results were read", results)
	}
}

// A report that is too large is sent in parts, and objects missing from all of them are
// dropped.
func TestLargeReportsAreSplit(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	const many = 450
	for i := range many {
		s.call(http.MethodPost, "/sep/api/v2/clients/create",
			map[string]any{"name": fmt.Sprintf("client-%03d", i)}, nil)
	}

	clients := func(v *fsm.View) int { return len(sesamsync.RemoteObjectsOf(v.Tables, "v1", fsm.ServerClient)) }
	c.add("v1", s)
	all := clients(c.view())
	if all < many {
		t.Fatalf("%d of %d were read", all, many)
	}

	c.do("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerClient,
		Objects: []fsm.Observed{{Name: "ghost"}},
	})

	// with changed access settings it is read again from scratch
	address := strings.Replace(s.URL, "127.0.0.1", "localhost", 1)
	c.do("user:chief", &command.UpdateServer{ID: "v1", Address: &address})
	c.until("only the object that no longer exists is dropped", func(v *fsm.View) bool {
		_, ghost := v.RemoteObject("v1", fsm.ServerClient, "ghost")
		return !ghost && clients(v) == all
	})
}

// A user created on a server just before the cluster takes it over is adopted, not disabled as
// unknown.
func TestTakeOverIncludesNewUsers(t *testing.T) {
	t.Parallel()

	c, s := newCluster(t), startServer(t)
	c.add("v1", s)
	s.call(http.MethodPost, "/sep/api/v2/users/create",
		map[string]any{"name": "late", "enabled": true, "password": horse}, nil)
	c.manage("v1", func(u *command.UpdateServer) { u.TakeOver = true })
	c.inSync("v1")

	late, ok := c.view().Users.Named("late")
	switch {
	case !ok:
		t.Error("in the cluster: Users.Named(late) finds nothing")
	case !late.Enabled:
		t.Error("in the cluster: late.Enabled = false, want true")
	case !s.user("late").Enabled:
		t.Error("on the server: late is disabled, want enabled")
	}
}
