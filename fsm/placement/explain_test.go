package placement_test

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// lab is a state that tests change by commands.
type lab struct {
	t     *testing.T
	state *machine.FSM
	now   time.Time
}

// newLab returns a state with a manager, the backup managers b1 and b2, the storage s1, and s2,
// which is both. Client c1 has data on s1, and c2 has none.
func newLab(t *testing.T) *lab {
	env := &lab{t, machine.New(hclog.NewNullLogger()), time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC)}
	env.do("system:init", &command.InitCluster{
		Format:  fsm.Version,
		Cluster: "cl",
		Admin: command.CreateUser{
			ID:       "u",
			Name:     "op",
			Groups:   []string{fsm.Superusers},
			Password: "x",
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "m1",
			Roles:       []string{fsm.RoleManager},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-m1"},
	})

	env.join("b1", fsm.RoleBackupManager)
	env.join("b2", fsm.RoleBackupManager)
	env.join("s1", fsm.RoleStorage)
	env.join("s2", fsm.RoleStorage, fsm.RoleBackupManager)

	env.do(
		"user:op",
		&command.CreateClient{
			ID:         "c1",
			Name:       "web",
			Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
		},
		&command.CreateClient{
			ID:         "c2",
			Name:       "db",
			Repository: fsm.NewRepository{ID: "r2", Password: []byte("sealed")},
		},
		&command.CreateBackup{ID: "done", Client: "web", Source: &fsm.Source{Paths: []string{"/srv"}}},
	)

	env.do("plan:assign", &command.PutAssignment{
		Client:   "c1",
		Managers: []string{"b1", "b2"},
		Storages: []string{"s1"},
	})

	env.do("plan:place", &command.AssignBackup{
		ID:       "done",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	env.do("node:b1", &command.FinishBackup{
		ID:      "done",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap"},
	})

	return env
}

// do applies commands, each a second after the last.
func (env *lab) do(by string, cmds ...fsm.Command) {
	env.t.Helper()
	for _, cmd := range cmds {
		e, err := machine.NewEntry(env.t.Context(), by, cmd)
		if err != nil {
			env.t.Fatal(err)
		}

		env.now = env.now.Add(time.Second)
		e.At = table.At(env.now)
		answers, err := env.state.Replay(env.state.Now().Index+1, e)
		if err != nil {
			env.t.Fatal(err)
		}
		if _, err := answers.At(0); err != nil {
			env.t.Fatalf("%s by %s: %v", e.Kind, by, err)
		}
	}
}

// join admits a node and marks it online.
func (env *lab) join(id string, roles ...string) {
	env.t.Helper()
	env.do("system:test", &command.CreateToken{
		ID:    "token-" + id,
		Kind:  fsm.JoinToken,
		Hash:  []byte(id),
		Roles: roles,
		Uses:  1,
		TTL:   time.Hour,
	})

	env.do("system:join", &command.JoinNode{
		Token:  "token-" + id,
		Secret: []byte(id),
		Key:    []byte(id),
		Node: fsm.NewNode{
			ID:          id,
			Name:        id,
			Roles:       roles,
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-" + id},
	})

	env.do("plan:members", &command.MarkNode{
		ID:       id,
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: table.At(env.now),
	})
}

// verdicts returns what each node does for a client and why, such as "primary chosen" for
// "s1 backup-storage".
func verdicts(env *lab, client string) map[string]string {
	env.t.Helper()
	c, ok := env.state.Now().Clients.Get(client)
	if !ok {
		env.t.Fatalf("no client %s", client)
	}

	all := make(map[string]string)
	for _, v := range placement.New(env.state.Now(), env.now).Explain(c) {
		all[v.Node+" "+v.Role] = strings.TrimSpace(v.Duty + " " + v.Reason)
		if v.Detail == "" ||
			(v.Duty != "") != (v.Reason == placement.ReasonChosen || v.Reason == placement.ReasonLeaving) {
			env.t.Errorf("verdict %+v", v)
		}
	}

	return all
}

func TestExplain(t *testing.T) {
	env := newLab(t)
	env.join("s3", fsm.RoleStorage)
	env.join("s4", fsm.RoleStorage)
	env.join("s5", fsm.RoleStorage)
	env.join("s6", fsm.RoleStorage)
	env.do("plan:members", &command.MarkNode{ID: "b1", From: fsm.Online, To: fsm.Offline})
	env.do("node:s5", &command.ReportNode{ID: "s5", Capacity: fsm.Capacity{Total: 100, Free: 1}})

	for node, site := range map[string]string{
		"s1": "fra",
		"s2": "fra",
		"s3": "ber",
		"s4": "nue",
		"s5": "nue",
		"s6": "nue",
	} {
		env.do("user:op", &command.UpdateNode{ID: node, Site: &site})
	}

	env.do("user:op",
		&command.UpdateNode{ID: "s6", Mode: new(fsm.Draining)},
		&command.UpdateClient{
			ID:     "c1",
			Copies: new(3),
			Placement: fsm.PlacementChange{
				Spread:   new(fsm.SpreadSite),
				Storages: fsm.ConstraintChange{Sites: &[]string{"fra", "ber"}},
			},
		})

	env.now = env.now.Add(5 * time.Minute) // b1 loses its clients
	is := verdicts(env, "c1")
	for key, want := range map[string]string{
		"m1 backup-manager": "role",
		"b2 backup-manager": "preferred chosen",
		"s2 backup-manager": "stand-in chosen",
		"b1 backup-manager": "status",
		"s1 backup-storage": "primary chosen",
		"s2 backup-storage": "domain",
		"s3 backup-storage": "copy chosen",
		"s4 backup-storage": "constraint",
		"s5 backup-storage": "full",
		"s6 backup-storage": "mode",
	} {
		if key == "b2 backup-manager" || key == "s2 backup-manager" {
			if !strings.HasSuffix(is[key], placement.ReasonChosen) {
				t.Errorf("%s: %q", key, is[key])
			}
			continue
		}

		if is[key] != want {
			t.Errorf("%s: %q, not %q", key, is[key], want)
		}
	}

	env.do("user:op", &command.UpdateClient{ID: "c1", Copies: new(1)})
	if got := verdicts(env, "c1")["s2 backup-storage"]; got != placement.ReasonSettled {
		t.Errorf("a storage that is not needed: got %q, want %q", got, placement.ReasonSettled)
	}

	env.do("user:op", &command.UpdateNode{ID: "s1", Mode: new(fsm.Draining)})
	if got := verdicts(env, "c1"); got["s1 backup-storage"] != "primary "+placement.ReasonLeaving {
		t.Errorf("a draining storage: got %q, want %q", got["s1 backup-storage"], "primary "+placement.ReasonLeaving)
	}
	if got := verdicts(env, "c2"); got["s1 backup-storage"] != placement.ReasonMode {
		t.Errorf("a draining storage for an empty repository: got %q, want %q",
			got["s1 backup-storage"], placement.ReasonMode)
	}
}
