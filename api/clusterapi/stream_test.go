package clusterapi_test

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/clusterapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

func lastID(events []resttest.StreamEvent) string {
	id := ""
	for _, e := range events {
		if e.ID != "" {
			id = e.ID
		}
	}

	return id
}

func TestStreamSendsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.Populated(t)
		l := env.Listen(t, "?topics=users,backups&topics=nodes")
		if _, got := l.All(); got != "ready, progress b2" {
			t.Fatalf("first events: got %s, want %q", got, "ready, progress b2")
		}

		env.Want(t, 200, "PATCH", "/v1/users/ada", `{"email":"x@y.z"}`)
		env.Want(t, 200, "PATCH", "/v1/users/ada", `{"email":"a@b.c"}`)
		env.Want(t, 201, "POST", "/v1/clients", `{"name":"not a topic"}`)
		env.Want(t, 204, "DELETE", "/v1/users/bob", "")

		events, got := l.All()
		if got != "users u-ada, removed u-bob" {
			t.Errorf("events: got %s, want %q", got, "users u-ada, removed u-bob")
		}
		shown := env.Want(t, 200, "GET", "/v1/users/ada", "")
		if a, b := resttest.JSONOf(t, events[0].Data), resttest.JSONOf(t, shown); a != b {
			t.Errorf("the stream sends %s, but the API returns %s", a, b)
		}
		if index := strconv.FormatUint(env.State.Now().Index, 10); lastID(events) != index {
			t.Errorf("the last event id is %s, but the index is %s", lastID(events), index)
		}

		env.SetProgress([]fsm.Progress{{
			Run:     "b2",
			Attempt: 1,
			Phase:   "upload",
			Files:   15,
			ETA:     3,
		}})

		env.SetProgress([]fsm.Progress{
			{
				Run:     "b2",
				Attempt: 1,
				Phase:   "upload",
				Files:   16,
				ETA:     2,
			},
			{Run: "b1", Attempt: 1},
		})

		events, got = l.All()
		switch {
		case got != "progress b2":
			t.Errorf("events: got %q, want %q", got, "progress b2")
		case events[0].Data["progress"].(map[string]any)["eta"] != "2s":
			t.Errorf("events: events[0].Data.progress.eta = %v, want 2s",
				events[0].Data["progress"].(map[string]any)["eta"])
		case events[0].Data["topic"] != "backups":
			t.Errorf("events: events[0].Data.topic = %v, want backups", events[0].Data["topic"])
		}

		l.Close()
		<-l.Done
	})
}

// Backups that the cluster starts on a server are streamed like its own.
func TestStreamSendsServerBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.Populated(t)
		env.AddServer(t, "v1", "sesam-1")
		l := env.Listen(t, "?topics=backups")
		l.All()
		made := env.Want(t, 201, "POST", "/v1/backups",
			resttest.JSONOf(t, map[string]string{"task": fsm.RemoteObjectID("v1", fsm.ServerTask, "nightly")}))
		id, _ := made["id"].(string)

		events, got := l.All()
		if got != "backups "+id {
			t.Fatalf("events: got %s, want %q", got, "backups "+id)
		}
		if a, b := resttest.JSONOf(t, events[0].Data), resttest.JSONOf(t,
			env.Want(t, 200, "GET", "/v1/backups/"+id, "")); a != b {
			t.Errorf("the stream sends %s, but the API returns %s", a, b)
		}

		l.Close()
		<-l.Done
	})
}

// A stream can be resumed after any event. It then sends every missed change, and no event
// with an id twice.
func TestStreamResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.Populated(t)
		from := strconv.FormatUint(env.State.Now().Index, 10)

		// Create three users at one index, then one more.
		var entries []fsm.Entry
		for _, name := range []string{"x1", "x2", "x3"} {
			e, err := machine.NewEntry(t.Context(), "system:test", &command.CreateUser{
				ID:       name,
				Name:     name,
				Password: resttest.AdminHash(),
			})
			if err != nil {
				t.Fatal(err)
			}

			entries = append(entries, e)
		}

		env.Replay(t, entries...)
		env.Must(t, "system:test", &command.CreateUser{ID: "x4", Name: "x4", Password: resttest.AdminHash()})
		env.Want(t, 204, "DELETE", "/v1/users/x1", "")

		whole := env.Listen(t, "?topics=users", "Last-Event-ID", from)
		events, got := whole.All()
		if got != "users x2, users x3, users x4, removed x1" {
			t.Fatalf("events: got %s, want %q", got, "users x2, users x3, users x4, removed x1")
		}

		for cut := range events {
			id := lastID(events[:cut+1])
			if id == "" {
				id = from
			}

			rest, _ := env.Listen(t, "?topics=users", "Last-Event-ID", id).All()
			seen := make(map[string]bool)
			for _, e := range append(events[:cut+1:cut+1], rest...) {
				if e.Name != "" {
					seen[e.Name+e.Data["id"].(string)] = true
				}
			}

			if len(seen) != 4 {
				t.Errorf("cut after event %d and resumed at %s: events only for %v", cut, id, seen)
			}
		}

		for query, want := range map[string]string{
			"?topics=users&index=99999":             "reset",
			"?topics=users&index=" + lastID(events): "",
		} {
			if _, got := env.Listen(t, query).All(); got != want {
				t.Errorf("%s: got %q, want %q", query, got, want)
			}
		}
	})
}

func TestStreamSendsClusterStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.New(t)
		l := env.Listen(t, "?topics=cluster")
		events, got := l.All()
		if got != "ready, cluster grid" || events[1].Data["leader"] != "manager-1" {
			t.Errorf("events: got %s, want %q and events[1].Data.leader manager-1", got, "ready, cluster grid")
		}

		env.Mu.Lock()
		env.ClusterStatus.LeaderName, env.ClusterStatus.Term = "manager-2", 4
		env.Mu.Unlock()
		time.Sleep(2 * clusterapi.ClusterCheckInterval)

		events, got = l.All()
		if got != "cluster grid" || events[0].Data["term"] != 4.0 {
			t.Errorf("events after a change of the leader: got %s, want %q and events[0].Data.term 4",
				got, "cluster grid")
		}
		if len(l.Beats) > 0 {
			t.Error("the heartbeat came too early")
		}

		time.Sleep(2 * clusterapi.Heartbeat)
		if synctest.Wait(); len(l.Beats) == 0 {
			t.Error("there was no heartbeat")
		}
	})
}

// A stream ends when its user loses the rights to it, and when the manager stops.
func TestStreamEnds(t *testing.T) {
	for name, end := range map[string]func(env *resttest.Env){
		"disabled": func(env *resttest.Env) {
			env.Must(t, "user:admin", &command.UpdateUser{ID: "u-ada", Enabled: new(bool)})
		},
		"less rights": func(env *resttest.Env) {
			env.Must(t, "user:admin", &command.UpdateUser{ID: "u-ada", Groups: &[]string{fsm.BackupUsers}})
		},
		"shutdown": func(env *resttest.Env) {
			env.API.Close()
			env.API.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				env := resttest.Populated(t)
				l := env.Listen(t, "?topics=events", "Authorization", "Bearer "+env.SpeaksFor(t, "u-ada"))
				l.All()
				end(env)
				time.Sleep(2 * time.Second)
				synctest.Wait()

				select {
				case <-l.Done:
				default:
					t.Error("the stream is still open")
				}
			})
		})
	}
}

// A stream sends only topics that the user may read. A request that names another topic is
// refused. Without named topics, the others are left out.
func TestTopicsNeedTheirRights(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-run",
		Name:     "run",
		Groups:   []string{fsm.BackupUsers},
		Password: resttest.AdminHash(),
	})

	token := "Bearer " + env.SpeaksFor(t, "u-run")
	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/stream?topics=backups,users", "", "Authorization", token))
	if p.Status != 403 || !strings.Contains(p.Detail, "users:read on users") {
		t.Errorf("got %+v, want status 403 and %q in Detail", p, "users:read on users")
	}

	synctest.Test(t, func(t *testing.T) {
		env := resttest.Populated(t)
		env.Must(t, "user:admin", &command.CreateUser{
			ID:       "u-run",
			Name:     "run",
			Groups:   []string{fsm.BackupUsers},
			Password: resttest.AdminHash(),
		})

		l := env.Listen(t, "?index=1", "Authorization", "Bearer "+env.SpeaksFor(t, "u-run"))
		events, _ := l.All()
		seen := make(map[string]bool)
		for _, e := range events {
			seen[e.Name] = true
		}

		switch {
		case !seen["backups"]:
			t.Error("seen.backups = false, want true")
		case !seen["nodes"]:
			t.Error("seen.nodes = false, want true")
		case seen["users"]:
			t.Error("seen.users = true, want false")
		case seen["events"]:
			t.Error("seen.events = true, want false")
		case seen["certificates"]:
			t.Error("seen.certificates = true, want false")
		}
	})
}
