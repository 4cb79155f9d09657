package command_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

func TestStandaloneServerIsMonitored(t *testing.T) {
	env := fsmtest.WithServer(t)
	n, _ := env.View().Nodes.Get("v1")
	switch {
	case n.Status != fsm.Online:
		t.Errorf("n.Status = %q, want %q", n.Status, fsm.Online)
	case n.Version != "5.2.0.3":
		t.Errorf("n.Version = %q, want 5.2.0.3", n.Version)
	case !n.Has(fsm.RoleSesam):
		t.Error("n.Has(fsm.RoleSesam) = false, want true")
	case env.Server().Mode != fsm.Standalone:
		t.Errorf("env.Server().Mode = %q, want %q", env.Server().Mode, fsm.Standalone)
	}

	o := dispatch.Orders(env.View(), "m1")
	switch {
	case len(o.Items) != 1:
		t.Errorf("orders: o.Items = %+v, want a length of 1", o.Items)
	case o.Items[0].Kind != fsm.WatchOrder:
		t.Errorf("orders: o.Items[0].Kind = %q, want %q", o.Items[0].Kind, fsm.WatchOrder)
	case o.Items[0].Servers[0].Address != "https://sesam-1:11401":
		t.Errorf("orders: o.Items[0].Servers[0].Address = %q, want https://sesam-1:11401",
			o.Items[0].Servers[0].Address)
	}

	for name, cmd := range map[string]fsm.Command{
		"another node":  &command.ObserveServer{ID: "v1"},
		"objects of it": &command.ObserveObjects{Server: "v1", Kind: fsm.ServerUser},
	} {
		if _, err := env.Try("node:b1", cmd); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: got %v, want the code %q", name, err, fsm.Conflict)
		}
	}

	env.Now = env.Now.Add(time.Hour)
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "no route"})
	n, _ = env.View().Nodes.Get("v1")
	switch {
	case n.Status != fsm.Offline:
		t.Errorf("a server that is away: n.Status = %q, want %q", n.Status, fsm.Offline)
	case n.LastSeen < env.Now:
		t.Errorf("a server that is away: n.LastSeen = %v, want at least %v", n.LastSeen, env.Now)
	case n.Reason != "no route":
		t.Errorf("a server that is away: n.Reason = %q, want %q", n.Reason, "no route")
	case len(sesamsync.RemoteObjectsOf(env.View().Tables, "v1", fsm.ServerUser)) != 3:
		t.Errorf("a server that is away: objects = %+v, want a length of 3",
			sesamsync.RemoteObjectsOf(env.View().Tables, "v1", fsm.ServerUser))
	}

	managed := fsm.Managed
	if _, err := env.Try("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("managed while away: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:adm", &command.RemoveNode{ID: "v1"})
	if env.View().Servers.Len()+env.View().RemoteObjects.Len() > 0 {
		t.Error("some rows of the removed server are left")
	}
}

func TestBadServers(t *testing.T) {
	env := fsmtest.WithServer(t)
	good := command.AddServer{
		ID:          "v2",
		Name:        "sesam-2",
		Address:     "https://sesam-2:11401",
		Account:     "bcm",
		Password:    []byte("x"),
		Fingerprint: fsmtest.Fingerprint,
	}

	for name, bad := range map[string]func(c *command.AddServer){
		"no name":          func(c *command.AddServer) { c.Name = "" },
		"name taken":       func(c *command.AddServer) { c.Name = "sesam-1" },
		"address taken":    func(c *command.AddServer) { c.Address = "https://sesam-1:11401" },
		"plain http":       func(c *command.AddServer) { c.Address = "http://sesam-2:11401" },
		"a path":           func(c *command.AddServer) { c.Address = "https://sesam-2:11401/sep" },
		"somebody's name":  func(c *command.AddServer) { c.Address = "https://me@sesam-2:11401" },
		"no account":       func(c *command.AddServer) { c.Account = "" },
		"no password":      func(c *command.AddServer) { c.Password = nil },
		"half fingerprint": func(c *command.AddServer) { c.Fingerprint = fsmtest.Fingerprint[:32] },
		"through nobody":   func(c *command.AddServer) { c.Via = "b1" },
	} {
		c := good
		bad(&c)
		_, err := env.Try("user:adm", &c)
		if fsm.CodeOf(err) != fsm.Invalid && fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: %v", name, err)
		}
	}

	managed := fsm.Managed
	odd := fsm.ClusterMode("odd")
	if _, err := env.Try("user:op", &command.UpdateServer{ID: "v1", Mode: &managed}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an operator made a server managed: got %v, want the code %q", err, fsm.Denied)
	}
	if _, err := env.Try("user:adm", &command.UpdateServer{ID: "v1", Mode: &odd}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("an unknown mode: got %v, want the code %q", err, fsm.Invalid)
	}

	env.MustApply("user:adm", &good)
}

func TestServerUpdatesAreAudited(t *testing.T) {
	env := fsmtest.WithServer(t)

	// changes users first
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	env.MustApply("user:adm", &command.UpdateServer{
		ID:        "v1",
		Account:   new("other"),
		Password:  new([]byte("anew")),
		Entrances: &[]fsm.Entrance{{Listen: 18401}, {Listen: 11000, To: 11000}},
	})

	var said []string
	for e := range env.View().Events.By("object", "v1") {
		if e.Action == "server.update" {
			said = append(said, e.Object.Noun+" "+e.Object.Name+": "+e.Detail)
		}
	}

	want := []string{
		"nodes sesam-1: cluster_mode: standalone → managed; cluster mode standalone → managed",
		"nodes sesam-1: user: bcm → other; password: (secret) → (new secret); entrances: none → 18401, 11000:11000; " +
			"account bcm → other, entrances none → 18401 11000:11000, password",
	}
	if !slices.Equal(said, want) {
		t.Errorf("got %q, want %q", said, want)
	}
}

func TestServerLastSeen(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.Now = env.Now.Add(time.Hour)
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "no route"})
	went := env.Now
	env.Now = env.Now.Add(time.Hour)
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "refused"})

	if n, _ := env.View().Nodes.Get("v1"); n.LastSeen != went {
		t.Errorf("seen at %v, went away at %v", n.LastSeen, went)
	}
}

func TestLaunches(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerTask,
		Objects: []fsm.Observed{{Name: "nightly", Parent: "web"}, {Name: "other"}},
	})

	for name, c := range map[string]struct {
		by   string
		cmd  command.CreateLaunch
		want fsm.Code
	}{
		"no such task":   {"user:bu", command.CreateLaunch{ID: "x", Server: "v1", Task: "none"}, fsm.Invalid},
		"no such server": {"user:bu", command.CreateLaunch{ID: "x", Server: "v9", Task: "nightly"}, fsm.NotFound},
		"not a server":   {"user:bu", command.CreateLaunch{ID: "x", Server: "b1", Task: "nightly"}, fsm.Conflict},
		"no such level": {
			"user:bu",
			command.CreateLaunch{
				ID:     "x",
				Server: "v1",
				Task:   "nightly",
				Level:  "odd",
			},
			fsm.Invalid,
		},
		"no right": {"user:ru", command.CreateLaunch{ID: "x", Server: "v1", Task: "nightly"}, fsm.Denied},
	} {
		if _, err := env.Try(c.by, &c.cmd); fsm.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want the code %q", name, err, c.want)
		}
	}

	env.MustApply("user:bu", &command.CreateLaunch{ID: "l1", Server: "sesam-1", Task: "nightly"})
	_, err := env.Try("user:bu", &command.CreateLaunch{ID: "l2", Server: "v1", Task: "nightly"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("twice at once: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("plan:sync", &command.AssignJob{ID: "l1", From: fsm.Queued, Node: "m1"})
	o := env.Order("l1")
	switch {
	case o.Kind != fsm.LaunchOrder:
		t.Errorf("o.Kind = %q, want %q", o.Kind, fsm.LaunchOrder)
	case o.Launch.Task != "nightly":
		t.Errorf("o.Launch.Task = %q, want nightly", o.Launch.Task)
	case o.Launch.Level != fsm.Full:
		t.Errorf("o.Launch.Level = %q, want %q", o.Launch.Level, fsm.Full)
	case len(o.Servers) != 1:
		t.Errorf("o.Servers = %+v, want a length of 1", o.Servers)
	}

	env.MustApply("plan:fail", &command.InterruptJob{ID: "l1", Attempt: 1, Reason: "node manager-1 is offline"})
	j, _ := env.View().Jobs.Get("l1")
	if j.Status != fsm.Failed || !strings.Contains(j.Error, "offline") {
		t.Errorf("a launch that nobody follows: got %+v, want j.Status %q and %q in j.Error",
			j.Run, fsm.Failed, "offline")
	}

	env.MustApply("user:adm", &command.PutACL{Noun: "clients", Object: "web"})
	_, err = env.Try("user:bu", &command.CreateLaunch{ID: "l3", Server: "v1", Task: "nightly"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a launch for a client with an access list: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("user:bu", &command.CreateLaunch{ID: "l4", Server: "v1", Task: "other"}, &command.CancelJob{ID: "l4"})
}
