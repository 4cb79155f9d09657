package sesamsync_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

// For random wanted states and random server contents: after the steps are carried out, only those are left that
// wait for a person, and each other account is as the cluster wants it.
func TestStepsLeadToTheWantedState(t *testing.T) {
	for seed := range uint64(16) {
		rnd := rand.New(rand.NewPCG(seed, 7))
		env := fsmtest.WithServer(t)
		manageAtRandom(env, rnd)

		for round := range 4 {
			changeAtRandom(env, rnd, round)
			for pass := range 2 { // the first one may have to free a name
				if len(sesamsync.Unheld(sesamsync.Differences(env.View(), env.Server()))) > 0 {
					env.Sync(fmt.Sprint("sync", round, "-", pass))
				}
			}

			left := sesamsync.Differences(env.View(), env.Server())
			if unheld := sesamsync.Unheld(left); len(unheld) > 0 {
				t.Fatalf("seed %d: left %+v", seed, unheld)
			}
			if want := sesamsync.Compare(env.View().Tables, env.Server()); !reflect.DeepEqual(left, want) {
				t.Fatalf("seed %d: the cached steps are %v, the real ones %v", seed, left, want)
			}

			checkAccounts(t, env, left)
		}

		fsmtest.CheckInvariants(env)
	}
}

// checkAccounts compares the users who have no held step with their accounts on the server.
func checkAccounts(t *testing.T, env *fsmtest.Env, held []fsm.Step) {
	t.Helper()
	v := env.View()
	for u := range v.Users.All() {
		isHeld := slices.ContainsFunc(held, func(s fsm.Step) bool { return s.Object == u.ID })
		isSeparate := v.PairingOn("v1", fsm.ServerUser, u.ID).Local
		if isHeld || isSeparate || env.Server().IsProtected(fsm.ServerUser, u.Name) {
			continue
		}

		account, ok := sesamsync.AccountOn(v.Tables, u, "v1")
		if sesamsync.LacksGroup(v.Tables, u, "v1") {
			if ok && account.Facts.Enabled {
				t.Errorf("user %s has no group there, but the account %+v", u.Name, account)
			}

			continue
		}

		if !ok || account.Facts.Enabled != u.Enabled {
			t.Errorf("user %+v has the account %+v", u, account)
		}
	}
}

// manageAtRandom lets the cluster manage the server, with or without a take-over.
func manageAtRandom(env *fsmtest.Env, rnd *rand.Rand) {
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: rnd.IntN(2) == 0})
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1"}) // ends a take-over

	env.MustApply(
		"node:m1",
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerTask,
			Objects: []fsm.Observed{{Name: "web files"}, {Name: "other"}},
		},
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerSchedule,
			Objects: []fsm.Observed{{Name: "nightly"}},
		},
	)
}

// changeAtRandom changes what the cluster wants, and what the server has.
func changeAtRandom(env *fsmtest.Env, rnd *rand.Rand, round int) {
	groups := []string{fsm.Operators, fsm.BackupUsers, fsm.RestoreUsers, fsm.Auditors, "Night shift"}
	for i := range 6 {
		name := fmt.Sprint("p", rnd.IntN(8))
		if u, ok := env.View().Users.Find(name); ok {
			enabled := rnd.IntN(2) == 0
			in := []string{groups[rnd.IntN(5)], groups[rnd.IntN(5)]}
			_, _ = env.Try("user:root", &command.UpdateUser{ID: u.ID, Enabled: &enabled, Groups: &in})
			if rnd.IntN(3) == 0 {
				_, _ = env.Try("user:root", &command.RemoveUser{ID: u.ID})
			}
		} else {
			_, _ = env.Try("user:root", &command.CreateUser{
				ID:       fmt.Sprint("u", round, "-", i),
				Name:     name,
				Groups:   groups[:rnd.IntN(3)],
				Password: "h",
			})
		}

		there := fsm.Observed{
			Name:  fmt.Sprint("p", rnd.IntN(10)),
			Facts: fsm.Facts{Enabled: rnd.IntN(2) == 0, Groups: []string{"OPERATOR"}},
		}

		env.MustApply("node:m1", &command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerUser,
			Objects: []fsm.Observed{there},
			Gone:    []string{fmt.Sprint("p", rnd.IntN(10))},
		})
	}

	for range 6 {
		changeWanted(env, rnd, groups)
		changeServer(env, rnd)
	}
}

// changeWanted changes at random what the cluster wants, apart from users.
func changeWanted(env *fsmtest.Env, rnd *rand.Rand, groups []string) {
	external := []string{"CN=Ops,DC=x", "ldap-backup", "ünï", "none"}
	name := fmt.Sprint("dir", rnd.IntN(3))
	group, _ := env.View().Groups.Find(groups[rnd.IntN(5)])
	some := external[:rnd.IntN(4)]
	switch rnd.IntN(5) {
	case 0:
		_, _ = env.Try("user:root", &command.UpdateGroup{ID: group.ID, External: &some})
	case 1:
		object := []fsm.ObjectRef{
			{Noun: "clients", ID: "c1", Name: ""},
			{Noun: "tasks", ID: "t1", Name: ""},
			{Noun: "schedules", ID: "nightly", Name: ""},
			{Noun: "tasks", ID: "t2", Name: ""},
			{Noun: "repositories", ID: "r1", Name: ""},
		}[rnd.IntN(5)]

		_, _ = env.Try("user:root", &command.PutACL{
			Noun:   object.Noun,
			Object: object.ID,
			Groups: groups[:rnd.IntN(5)],
			Users:  []string{"ru"},
		})
		if rnd.IntN(3) == 0 {
			_, _ = env.Try("user:root", &command.RemoveACL{Noun: object.Noun, Object: object.ID})
		}
	default:
		servers := [][]string{nil, {"*"}, {"sesam-1"}}[rnd.IntN(3)]
		c, ok := env.View().Credentials.Find(name)
		switch {
		case !ok:
			env.MustApply("user:root", &command.CreateCredential{
				ID:        fmt.Sprintf("cr%d", env.Now),
				Name:      name,
				Servers:   servers,
				Sealed:    []byte("sealed")[:rnd.IntN(2)*6],
				Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldaps://ldap:636", Rank: rnd.IntN(3)},
			})
		case rnd.IntN(3) == 0:
			env.MustApply("user:root", &command.RemoveCredential{ID: c.ID})
		default:
			env.MustApply("user:root", &command.UpdateCredential{
				ID:      c.ID,
				Servers: &servers,
				Enabled: new(rnd.IntN(2) == 0),
				Base:    new(fmt.Sprint(rnd.IntN(2))),
				Sealed:  []byte("anew")[:rnd.IntN(2)*4],
			})
		}
	}
}

// changeServer changes at random what the server has, apart from users.
func changeServer(env *fsmtest.Env, rnd *rand.Rand) {
	kind := fsm.ServerExternal
	name := []string{"CN=Ops,DC=x", "ldap-backup", "there"}[rnd.IntN(3)]
	facts := fsm.Facts{Enabled: rnd.IntN(2) == 0, Groups: []string{"OPERATOR", "SUPERUSER"}[:rnd.IntN(3)]}
	switch rnd.IntN(3) {
	case 0:
		kind = fsm.ServerCredential
		name = fmt.Sprint("dir", rnd.IntN(4))
		facts.Groups, facts.Directory = nil,
			&fsm.Directory{Type: fsm.ActiveDirectory, URL: "ldap://x", Rank: rnd.IntN(3)}
	case 1:
		kind = fsm.ServerACL
		name = []string{"clients/web", "tasks/web files", "tasks/other", "schedules/nightly"}[rnd.IntN(4)]
		facts = fsm.Facts{Enabled: true, Rights: []string{"GROUP/OPERATOR"}}
	}

	o := &command.ObserveObjects{
		Server:  "v1",
		Kind:    kind,
		Objects: []fsm.Observed{{Name: name, Remote: "9", Facts: facts}},
	}
	if rnd.IntN(3) == 0 {
		o.Objects, o.Gone = nil, []string{name}
	}

	env.MustApply("node:m1", o)
}

func TestAccessListsOnServersGoByName(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp()
	env.Observe(fsm.ServerGroup, fsm.Observed{Name: "OPERATOR", Remote: "2", Facts: fsm.Facts{Enabled: true}})
	managed := fsm.Managed
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	env.Sync("s1")

	env.MustApply("user:adm", &command.PutACL{
		Noun:   "clients",
		Object: "web",
		Users:  []string{"ru"},
		Groups: []string{fsm.Operators, fsm.Auditors},
	},
		// which the server does not have
		&command.PutACL{Noun: "clients", Object: "db", Groups: []string{fsm.Operators}})

	steps := sesamsync.Differences(env.View(), env.Server())
	switch {
	case len(steps) != 1:
		t.Fatalf("steps = %+v, want a length of 1", steps)
	case steps[0].Name != "clients/web":
		t.Fatalf("steps[0].Name = %q, want clients/web", steps[0].Name)
	case !slices.Equal(steps[0].Facts.Rights, []string{"GROUP/OPERATOR", "USER/ru"}):
		t.Fatalf("steps[0].Facts.Rights = %v, want [GROUP/OPERATOR USER/ru]", steps[0].Facts.Rights)
	}

	env.MustApply(
		"node:m1",
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerTask, Objects: []fsm.Observed{{Name: "web files"}}},
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerSchedule, Objects: []fsm.Observed{{Name: "nightly"}}},
	)

	env.MustApply(
		"user:adm",
		&command.PutACL{Noun: "tasks", Object: "web files", Groups: []string{fsm.Operators}},
		&command.PutACL{Noun: "tasks", Object: "db dump"},
		&command.PutACL{Noun: "schedules", Object: "nightly", Users: []string{"bu"}},
		&command.PutACL{Noun: "repositories", Object: "r1"},
	)

	got, want := env.Steps(),
		[]string{"create acl clients/web", "create acl schedules/nightly", "create acl tasks/web files"}
	if !slices.Equal(got, want) {
		t.Errorf("of all kinds: got %v, want %q", got, want)
	}

	env.MustApply("node:m1", &command.ObserveServer{
		ID:                  "v1",
		MissingCapabilities: map[string]string{fsm.ACLCapability("tasks"): "too old"},
	})

	if got := env.Steps(); len(got) != 2 {
		t.Errorf("without lists of tasks: got %v, want 2 of them", got)
	}

	env.MustApply("node:m1", &command.ObserveServer{
		ID:                  "v1",
		MissingCapabilities: map[string]string{fsm.CanUsers: "not offered"},
	})

	steps = sesamsync.Differences(env.View(), env.Server())
	rights := []string{"GROUP/OPERATOR", "USER/ru"} // the id of a paired account stays known
	if steps[0].Name != "clients/web" || !slices.Equal(steps[0].Facts.Rights, rights) {
		t.Errorf("where users cannot be asked for: got %+v, want clients/web with the rights %q", steps, rights)
	}

	env.MustApply("node:m1", &command.ObserveServer{
		ID:                  "v1",
		MissingCapabilities: map[string]string{fsm.CanACLs: "too old"},
	})

	if steps := env.Steps(); len(steps) > 0 {
		t.Errorf("steps for what the server lacks: got %v, want none", steps)
	}
}

// The cluster does not disable its own account on a server that spells the name in other
// letter case.
func TestClusterAccountIsSparedInAnyCase(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})
	env.Observe(fsm.ServerUser, fsm.Observed{
		Name:  "BCM",
		Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}},
	})

	if got := env.Steps(); slices.Contains(got, "disable user BCM enabled") {
		t.Errorf("steps: got %q, want no %q in it", got, "disable user BCM enabled")
	}
}
