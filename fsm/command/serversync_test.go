package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

const finger = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

func TestStandaloneServerIsMonitored(t *testing.T) {
	l := serverEnv(t)
	n, _ := l.view().Nodes.Get("v1")
	if n.Status != fsm.Online ||
		n.Version != "5.2.0.3" ||
		!n.Has(fsm.RoleSesam) ||
		l.server().Mode != fsm.Standalone {
		t.Errorf("%+v", n)
	}

	o := dispatch.Orders(l.view(), "m1")
	if len(o.Items) != 1 ||
		o.Items[0].Kind != fsm.WatchOrder ||
		o.Items[0].Servers[0].Address != "https://sesam-1:11401" {
		t.Errorf("orders: %+v", o.Items)
	}

	for name, cmd := range map[string]fsm.Command{
		"another node":  &command.ObserveServer{ID: "v1"},
		"objects of it": &command.ObserveObjects{Server: "v1", Kind: fsm.ServerUser},
	} {
		if _, err := l.try("node:b1", cmd); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: %v", name, err)
		}
	}

	l.now = l.now.Add(time.Hour)
	l.mustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "no route"})
	n, _ = l.view().Nodes.Get("v1")
	if n.Status != fsm.Offline ||
		n.LastSeen < l.now ||
		n.Reason != "no route" ||
		len(sesamsync.RemoteObjectsOf(l.view().Tables, "v1", fsm.ServerUser)) != 3 {
		t.Errorf("a server that is away: %+v, its rows %d",
			n, len(sesamsync.RemoteObjectsOf(l.view().Tables, "v1", fsm.ServerUser)))
	}

	managed := fsm.Managed
	if _, err := l.try("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("managed while away: %v", err)
	}

	l.mustApply("user:adm", &command.RemoveNode{ID: "v1"})
	if l.view().Servers.Len()+l.view().RemoteObjects.Len() > 0 {
		t.Error("some rows of the removed server are left")
	}
}

func TestBadServers(t *testing.T) {
	l := serverEnv(t)
	good := command.AddServer{
		ID:          "v2",
		Name:        "sesam-2",
		Address:     "https://sesam-2:11401",
		Account:     "bcm",
		Password:    []byte("x"),
		Fingerprint: finger,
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
		"half fingerprint": func(c *command.AddServer) { c.Fingerprint = finger[:32] },
		"through nobody":   func(c *command.AddServer) { c.Via = "b1" },
	} {
		c := good
		bad(&c)
		_, err := l.try("user:adm", &c)
		if fsm.CodeOf(err) != fsm.Invalid && fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: %v", name, err)
		}
	}

	managed := fsm.Managed
	odd := fsm.ClusterMode("odd")
	if _, err := l.try("user:op", &command.UpdateServer{ID: "v1", Mode: &managed}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("an operator made a server managed: %v", err)
	}
	if _, err := l.try("user:adm", &command.UpdateServer{ID: "v1", Mode: &odd}); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("an unknown mode: %v", err)
	}

	l.mustApply("user:adm", &good)
}

func TestManagedServerIsSynced(t *testing.T) {
	l := serverEnv(t)
	managed, alone := fsm.Managed, fsm.Standalone
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	want := []string{
		"create group Night shift",
		"create user adm",
		"create user aud",
		"create user bu",
		"create user night",
		"create user off",
		"change user op enabled",
		"create user root2",
		"create user ru",
		"disable user local enabled",
		"disable group Tape enabled",
	}

	// root is the server's own
	got := slices.DeleteFunc(l.steps(), func(s string) bool { return s == "create user root" })
	if !slices.Equal(got, want) {
		t.Fatalf("steps:\n%s", strings.Join(got, "\n"))
	}

	l.sync("s1")
	if left := l.steps(); len(left) > 0 {
		t.Fatalf("left: %v", left)
	}

	l.mustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)})
	for _, stale := range []fsm.Command{
		&command.CreateSync{
			ID:       "s9",
			Server:   "v1",
			Revision: 0,
			Steps:    []fsm.Step{{Do: fsm.RemoveStep, Kind: fsm.ServerUser, Name: "op"}},
		},
		&command.RecordDrift{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)},
	} {
		_, err := l.try("plan:sync", stale)
		if fsm.CodeOf(err) != fsm.Conflict && l.server().Sync.ReachedRevision > 0 {
			t.Errorf("%s: %v", KindOf(stale), err)
		}
	}

	l.mustApply("user:adm", &command.RemoveUser{ID: "u-bu"})
	got = l.steps()
	if !slices.Equal(got, []string{"remove user bu"}) || sesamsync.Revision(l.view().Tables) == 0 {
		t.Errorf("steps for a user that the cluster created there: %v at revision %d",
			got, sesamsync.Revision(l.view().Tables))
	}
	if _, err := l.try("user:adm", &command.RemoveNode{ID: "v1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("removed while managed: %v", err)
	}

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &alone})
	s := l.server()
	if s.Sync.ReachedRevision != 0 || s.Mode != fsm.Standalone {
		t.Errorf("handed back: %+v", s)
	}
}

func TestServerPasswordsAreDeliveredOnce(t *testing.T) {
	l := serverEnv(t)
	managed := fsm.Managed
	l.mustApply(
		"user:adm",
		&command.CreateUser{
			ID:       "u-x",
			Name:     "x",
			Groups:   []string{fsm.Operators},
			Password: "hash",
			Secret:   []byte("sealed"),
		},
		&command.CreateUser{
			ID:       "u-bcm",
			Name:     "bcm",
			Groups:   []string{fsm.Operators},
			Password: "hash",
			Secret:   []byte("sealed"),
		},
	)

	if l.view().Passwords.Len() != 1 {
		t.Error("a password waits for a server that never has the user")
	}

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	hash := "hash2"
	l.mustApply("user:adm", &command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed2")})
	l.mustApply("plan:sync", &command.CreateSync{
		ID:       "s1",
		Server:   "v1",
		Revision: sesamsync.Revision(l.view().Tables),
		Steps:    sesamsync.Differences(l.view(), l.server()),
	})

	l.mustApply("plan:sync", &command.AssignJob{ID: "s1", From: fsm.Queued, Node: "m1"})

	// while it is on its way
	l.mustApply("user:adm", &command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed3")})
	l.carryOut(l.order("s1").Steps)
	l.mustApply("node:m1", &command.FinishJob{ID: "s1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	p, ok := l.view().Passwords.Get("u-x")
	if !ok || string(p.Sealed) != "sealed3" || !slices.Equal(p.Waiting, []string{"v1"}) {
		t.Fatalf("the newest password: %+v", p)
	}
	if got := l.steps(); !slices.Equal(got, []string{"change user x password"}) {
		t.Errorf("steps: %v", got)
	}

	j, _ := l.view().Jobs.Get("s1")
	for _, step := range j.Steps {
		if len(step.Sealed) > 0 {
			t.Error("a password stays in the order that has ended")
		}
	}

	l.sync("s2")
	if l.view().Passwords.Len() > 0 || len(l.steps()) > 0 {
		t.Errorf("still waiting: %v", l.steps())
	}

	l.mustApply("user:adm", &command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed4")})
	if _, err := l.try("plan:sync", &command.ExpirePassword{ID: "u-x"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("expired early: %v", err)
	}

	l.now = l.now.Add(fsm.KeepPasswords)
	l.mustApply("plan:sync", &command.ExpirePassword{ID: "u-x"})
	late, until := sesamsync.ServersLackingPassword(l.view().Tables, "u-x")
	if !slices.Equal(late, []string{"v1"}) || until != 0 || len(l.steps()) > 0 {
		t.Errorf("the server has an old password and counts as in step: %v until %v, steps %v", late, until, l.steps())
	}

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Standalone)})
	if late, _ := sesamsync.ServersLackingPassword(l.view().Tables, "u-x"); len(late) > 0 {
		t.Errorf("the standalone servers %v should get a password", late)
	}

	l.mustApply(
		"user:adm",
		&command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed5")},
		&command.UpdateServer{ID: "v1", Mode: &managed},
	)

	if got := l.steps(); !slices.Contains(got, "change user x password") {
		t.Errorf("a password that was set while the server was standalone is not sent: %v", got)
	}

	l.mustApply("user:adm", &command.RemoveNode{ID: "v1", Force: true})
	if l.view().Passwords.Len() > 0 {
		t.Error("a password waits for a server that was removed")
	}
}

func TestServerFailuresBackOff(t *testing.T) {
	l := serverEnv(t)
	managed := fsm.Managed
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	var last table.Time
	for i := range 3 {
		id := fmt.Sprint("s", i)
		l.mustApply("plan:sync", &command.CreateSync{
			ID:       id,
			Server:   "v1",
			Revision: sesamsync.Revision(l.view().Tables),
			Steps:    sesamsync.Differences(l.view(), l.server()),
		})

		l.mustApply("plan:sync", &command.AssignJob{ID: id, From: fsm.Queued, Node: "m1"})
		l.mustApply("node:m1", &command.FinishJob{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
		})

		s := l.server().Sync
		if s.Failures != i+1 || s.Error != "no room" || s.RetryAt-l.now <= last {
			t.Errorf("after %d: %+v", i+1, s)
		}

		last = s.RetryAt - l.now
	}

	l.mustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "no route"}, &command.ObserveServer{ID: "v1"})
	s := l.server().Sync
	if s.RetryAt != 0 || s.Failures != 3 {
		t.Errorf("when it is back: %+v", s)
	}

	l.mustApply("plan:sync", &command.CreateSync{
		ID:       "s3",
		Server:   "v1",
		Revision: sesamsync.Revision(l.view().Tables),
		Steps:    sesamsync.Differences(l.view(), l.server()),
	})

	l.mustApply("plan:sync", &command.AssignJob{ID: "s3", From: fsm.Queued, Node: "m1"})
	l.carryOut(l.order("s3").Steps[:1])
	l.mustApply("node:m1", &command.FinishJob{
		ID:      "s3",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
	})

	if s := l.server().Sync; s.Failures != 1 {
		t.Errorf("when some of it was done: %+v", s)
	}

	reached := l.server().Sync.ReachedRevision
	l.mustApply("user:adm", &command.RetrySync{IDs: []string{"v1"}})
	s = l.server().Sync
	if s.RetryAt != 0 || !s.NeedsComparison || s.ReachedRevision != reached {
		t.Errorf("%+v, and %d was reached", s, reached)
	}
}

func TestServerUpdatesAreAudited(t *testing.T) {
	l := serverEnv(t)

	// changes users first
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed), TakeOver: true})
	l.mustApply("user:adm", &command.UpdateServer{
		ID:        "v1",
		Account:   ptr("other"),
		Password:  ptr([]byte("anew")),
		Entrances: &[]fsm.Entrance{{Listen: 18401}, {Listen: 11000, To: 11000}},
	})

	var said []string
	for e := range l.view().Events.By("object", "v1") {
		if e.Action == "server.update" {
			said = append(said, e.Object.Noun+" "+e.Object.Name+": "+e.Detail)
		}
	}

	want := []string{
		"nodes sesam-1: cluster mode standalone → managed",
		"nodes sesam-1: account bcm → other, entrances none → 18401 11000:11000, password",
	}
	if !slices.Equal(said, want) {
		t.Errorf("%q", said)
	}
}

func TestServerLastSeen(t *testing.T) {
	l := serverEnv(t)
	l.now = l.now.Add(time.Hour)
	l.mustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "no route"})
	went := l.now
	l.now = l.now.Add(time.Hour)
	l.mustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "refused"})

	if n, _ := l.view().Nodes.Get("v1"); n.LastSeen != went {
		t.Errorf("seen at %v, went away at %v", n.LastSeen, went)
	}
}

func TestLaunches(t *testing.T) {
	l := serverEnv(t)
	l.mustApply("node:m1", &command.ObserveObjects{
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
			by: "user:bu",
			cmd: command.CreateLaunch{
				ID:     "x",
				Server: "v1",
				Task:   "nightly",
				Level:  "odd",
			},
			want: fsm.Invalid,
		},
		"no right": {"user:ru", command.CreateLaunch{ID: "x", Server: "v1", Task: "nightly"}, fsm.Denied},
	} {
		if _, err := l.try(c.by, &c.cmd); fsm.CodeOf(err) != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}

	l.mustApply("user:bu", &command.CreateLaunch{ID: "l1", Server: "sesam-1", Task: "nightly"})
	_, err := l.try("user:bu", &command.CreateLaunch{ID: "l2", Server: "v1", Task: "nightly"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("twice at once: %v", err)
	}

	l.mustApply("plan:sync", &command.AssignJob{ID: "l1", From: fsm.Queued, Node: "m1"})
	o := l.order("l1")
	if o.Kind != fsm.LaunchOrder || o.Launch.Task != "nightly" || o.Launch.Level != fsm.Full || len(o.Servers) != 1 {
		t.Errorf("%+v", o)
	}

	l.mustApply("plan:fail", &command.InterruptJob{ID: "l1", Attempt: 1, Reason: "node manager-1 is offline"})
	j, _ := l.view().Jobs.Get("l1")
	if j.Status != fsm.Failed || !strings.Contains(j.Error, "offline") {
		t.Errorf("a launch that nobody follows: %+v", j.Run)
	}

	l.mustApply("user:adm", &command.PutACL{Noun: "clients", Object: "web"})
	_, err = l.try("user:bu", &command.CreateLaunch{ID: "l3", Server: "v1", Task: "nightly"})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("a launch for a client with an access list: %v", err)
	}

	l.mustApply("user:bu", &command.CreateLaunch{ID: "l4", Server: "v1", Task: "other"}, &command.CancelJob{ID: "l4"})
}
