package plan_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// completeSync carries out all orders of a server, including those that follow from them.
func (g *testGrid) completeSync(server string) {
	g.t.Helper()
	for runPlans(g, plan.All()); g.view().Jobs.Count("sync", server) > 0; runPlans(g, plan.All()) {
		for j := range g.view().Jobs.By("sync", server) {
			for _, s := range j.Steps {
				o := fsm.Observed{Name: cmp.Or(s.NewName, s.Name), Facts: s.Facts}
				o.Remote = cmp.Or(s.Remote, g.remoteID(server, s.Kind, s.Name))

				report := &command.ObserveObjects{Server: server, Kind: s.Kind, Objects: []fsm.Observed{o}}
				if s.NewName != "" {
					report.Gone = []string{s.Name}
				}

				g.do("node:"+j.Node, report)
			}

			g.finishOn(j.Node, fsm.Succeeded)
		}
	}
}

// remoteID returns the id of an object on a server. A new object gets an unused one.
func (g *testGrid) remoteID(server string, kind fsm.RemoteKind, name string) string {
	if m, ok := g.view().RemoteObject(server, kind, name); ok {
		return m.Remote
	}

	return fmt.Sprint(g.index)
}

// observe reports an enabled object on a server.
func (g *testGrid) observe(server string, kind fsm.RemoteKind, name string, groups ...string) {
	g.t.Helper()
	o := fsm.Observed{
		Name:   name,
		Remote: g.remoteID(server, kind, name),
		Facts:  fsm.Facts{Enabled: true, Groups: groups},
	}

	g.do("node:h-"+server, &command.ObserveObjects{Server: server, Kind: kind, Objects: []fsm.Observed{o}})
}

// managedServer adds a server that the cluster manages.
func (g *testGrid) managedServer(policy fsm.DriftPolicy) (id string) {
	id = g.servers(1)[0]
	mode := fsm.Managed
	g.do("user:admin", &command.UpdateServer{
		ID:       id,
		Mode:     &mode,
		Policy:   &policy,
		TakeOver: policy == fsm.AdoptDrift,
	})

	g.do("node:h-"+id, &command.ObserveServer{ID: id})
	return id
}

// user reports a user on a server and carries out the resulting orders.
func (g *testGrid) user(server, name string, groups ...string) {
	g.t.Helper()
	g.observe(server, fsm.ServerUser, name, groups...)
	g.completeSync(server)
}

// Changes made on a server are adopted, except for those that only a person can decide. These
// remain as conflicts and do not delay the others.
func TestAdoptionLeavesConflicts(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	managed, adopt := fsm.Managed, fsm.AdoptDrift
	g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed, Policy: &adopt})
	g.do("user:admin", &command.CreateUser{
		ID:       "ada",
		Name:     "ada",
		Groups:   []string{fsm.Operators},
		Password: "x",
	})

	g.completeSync(id)
	g.user(id, "odd/name", "OPERATOR")
	g.user(id, "ada", "ADMIN")
	g.user(id, "boss", "SUPERUSER")
	g.user(id, "op", "OPERATOR")
	g.user(id, "op", "BACKUP")

	var left []string
	for _, d := range sesamsync.SyncConflicts(g.view().Tables) {
		left = append(left, d.Name)
	}

	if want := []string{"ada", "odd/name"}; !slices.Equal(left, want) {
		t.Errorf("conflicts: got %q, want %q", left, want)
	}
	boss, known := g.view().Users.Find("boss")
	if !known || len(boss.Groups) > 0 {
		t.Errorf("got %+v, want an imported user without groups in the grid", boss)
	}

	op, _ := g.view().Users.Find("op")
	if account, _ := op.AccountOn(id); !slices.Equal(account.Groups, []string{"backup-users"}) {
		t.Errorf("adopted: %+v", op)
	}

	var said []string
	for e := range g.view().Events.By("object", op.ID) {
		said = append(said, e.Action+": "+e.Detail)
	}

	want := []string{
		"server.adopt: taken over from v00: enabled, groups OPERATOR",
		"server.adopt: as on v00 now: enabled, groups BACKUP",
	}
	if !slices.Equal(said, want) {
		t.Errorf("the audit trail of the user: got %q, want %q", said, want)
	}

	g.do("user:admin", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "ada", Winner: id})
	if ada, _ := g.view().Users.Find("ada"); !slices.Equal(ada.Groups, []string{"administrators"}) {
		t.Errorf("after the conflict was resolved: got %+v, want Groups %q", ada, []string{"administrators"})
	}

	g.do("user:admin", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "odd/name", Winner: fsm.OriginCluster})
	for e := range g.view().Events.Since(g.view().Index - 1) {
		if e.Object.Name != "odd/name" {
			t.Errorf("the audit trail names the wrong object: got %+v, want Name odd/name", e.Object)
		}
	}
}

// However much drift a server has, another change in the cluster repairs none of it.
func TestLargeDriftIsReportedOnly(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	managed := fsm.Managed
	report := fsm.ReportDrift

	var all []fsm.Observed
	for i := range 2*fsm.MaxSteps + 1 {
		name := fmt.Sprintf("u%04d", i)
		g.do("user:admin", &command.CreateUser{
			ID:       name,
			Name:     name,
			Groups:   []string{fsm.Operators},
			Password: "x",
		})

		// disabled on the server
		all = append(all, fsm.Observed{Name: name, Facts: fsm.Facts{Groups: []string{"OPERATOR"}}})
	}

	g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed, Policy: &report})
	g.completeSync(id)
	for i := range all {
		all[i].Remote = g.remoteID(id, fsm.ServerUser, all[i].Name)
	}

	g.do("node:h-"+id, &command.ObserveObjects{Server: id, Kind: fsm.ServerUser, Objects: all})
	runPlans(g, plan.All())

	g.do("user:admin", &command.CreateUser{
		ID:       "new",
		Name:     "new",
		Groups:   []string{fsm.Operators},
		Password: "x",
	})

	g.completeSync(id)
	if left := len(sesamsync.Differences(g.view(), g.server(id))); left != len(all) {
		t.Errorf("%d users were disabled on the server, %d still are", len(all), left)
	}

	g.do("user:admin", &command.RetrySync{IDs: []string{id}})
	g.completeSync(id)
	if left := len(sesamsync.Differences(g.view(), g.server(id))); left != 0 {
		t.Errorf("after a manual retry, %d users still differ", left)
	}
}

// Changes made on a server while it could not be reached count as drift, whatever has changed
// in the cluster meanwhile.
func TestOtherChangesKeepDrift(t *testing.T) {
	for _, policy := range []fsm.DriftPolicy{fsm.ReportDrift, fsm.AdoptDrift} {
		g := newEmptyGrid(t)
		id := g.managedServer(policy)
		g.completeSync(id)
		g.do("node:h-"+id, &command.ObserveServer{ID: id, Error: "the server cannot be reached"})

		g.do("user:admin", &command.CreateUser{
			ID:       "ada",
			Name:     "ada",
			Groups:   []string{fsm.Operators},
			Password: "x",
		})

		runPlans(g, plan.All())
		g.observe(id, fsm.ServerUser, "night", "OPERATOR") // created there while it was unreachable
		g.do("node:h-"+id, &command.ObserveServer{ID: id})
		g.completeSync(id)

		if m, _ := g.view().RemoteObject(id, fsm.ServerUser, "night"); !m.Facts.Enabled {
			t.Errorf("policy %s: a user created on the server was disabled there; drift: %v",
				policy, g.server(id).Sync.Drift)
		}
	}
}

// A new change in the cluster reaches the server, although the same object had drifted before.
func TestChangeOverridesOlderDrift(t *testing.T) {
	g := newEmptyGrid(t)
	g.do("user:admin", &command.CreateUser{
		ID:       "ada",
		Name:     "ada",
		Groups:   []string{fsm.Operators, fsm.BackupUsers},
		Password: "x",
	})

	id := g.managedServer(fsm.ReportDrift)
	g.completeSync(id)
	g.user(id, "ada", "BACKUP", "OPERATOR", "RESTORE")
	g.do("user:admin", &command.UpdateUser{ID: "ada", Groups: &[]string{}})
	g.completeSync(id)

	if m, _ := g.view().RemoteObject(id, fsm.ServerUser, "ada"); slices.Contains(m.Facts.Groups, "OPERATOR") {
		t.Errorf("ada has no group in the cluster, and on the server %q; reached %d of %d",
			m.Facts.Groups, g.server(id).Sync.ReachedRevision, sesamsync.Revision(g.view().Tables))
	}
}

// A group created on a server is not mistaken for a group of the cluster that once had its name.
func TestAdoptionKeepsARenamedGroup(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	g.observe(id, fsm.ServerGroup, "Tape")
	mode, adopt := fsm.Managed, fsm.AdoptDrift

	g.do("user:admin", &command.UpdateServer{
		ID:       id,
		Mode:     &mode,
		Policy:   &adopt,
		TakeOver: true,
	})

	g.do("node:h-"+id, &command.ObserveServer{ID: id})
	g.completeSync(id)
	tape, _ := g.view().Groups.Named("Tape")
	name, rank := "Tape keepers", 30

	g.do("user:admin", &command.UpdateGroup{
		ID:     tape.ID,
		Name:   &name,
		Rank:   &rank,
		Rights: &[]fsm.Right{fsm.BackupsRestore},
	})

	g.do("user:admin", &command.CreateUser{
		ID:       "ada",
		Name:     "ada",
		Groups:   []string{name},
		Password: "x",
	})

	g.completeSync(id)
	g.do("node:h-"+id, &command.ObserveObjects{Server: id, Kind: fsm.ServerGroup, Gone: []string{"Tape"}})
	g.completeSync(id)
	g.observe(id, fsm.ServerGroup, "Tape") // somebody creates a new group on the server
	runPlans(g, plan.All())

	if ada, _ := g.view().Users.Get("ada"); !g.view().Access(ada).May(fsm.BackupsRestore) {
		now, _ := g.view().Groups.Get(tape.ID)
		t.Errorf("ada may %v; her group %q is now %q of %q with the rights %v",
			g.view().Access(ada).Rights, name, now.Name, now.Origin, now.Rights)
	}
}

func TestRemovedUserIsDisabledDespiteDrift(t *testing.T) {
	for _, policy := range []fsm.DriftPolicy{fsm.ReportDrift, fsm.AdoptDrift} {
		g := newEmptyGrid(t)
		id := g.servers(1)[0]
		managed := fsm.Managed
		g.do("user:admin", &command.CreateUser{
			ID:       "ada",
			Name:     "ada",
			Groups:   []string{fsm.Operators},
			Password: "x",
		})

		g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed, Policy: &policy})
		g.completeSync(id)
		g.user(id, "odd/name", "OPERATOR") // remains a conflict
		g.user(id, "ada", "ADMIN")         // so does this
		g.do("user:admin", &command.RemoveUser{ID: "ada"})
		g.completeSync(id)
		_, back := g.view().Users.Named("ada")

		m, _ := g.view().RemoteObject(id, fsm.ServerUser, "ada")
		if m.Facts.Enabled || back { // completeSync marks removed users as disabled
			t.Errorf("%s: ada was removed, but is %+v on the server (back in the cluster: %v)", policy, m.Facts, back)
		}
	}
}

// A new name of a group reaches the server. New rights do not concern servers and
// leave the drift there alone.
func TestGroupChangesKeepDrift(t *testing.T) {
	g := newEmptyGrid(t)
	g.do("user:admin", &command.CreateGroup{ID: "tape", Name: "Tape"})
	g.do("user:admin", &command.CreateUser{
		ID:       "ada",
		Name:     "ada",
		Groups:   []string{"tape"},
		Password: "x",
	})

	id := g.managedServer(fsm.ReportDrift)
	g.completeSync(id)
	g.user(id, "ada", "OPERATOR", "Tape")
	g.do("user:admin", &command.UpdateGroup{ID: "tape", Rights: &[]fsm.Right{fsm.BackupsRestore}})
	g.completeSync(id)

	if ada, _ := g.view().RemoteObject(id, fsm.ServerUser, "ada"); !slices.Contains(ada.Facts.Groups, "OPERATOR") {
		t.Errorf("the drift was undone: got %+v, want %q in Groups", ada.Facts, "OPERATOR")
	}

	name := "Tapes"
	g.do("user:admin", &command.UpdateGroup{ID: "tape", Name: &name})
	g.completeSync(id)

	if _, ok := g.view().RemoteObject(id, fsm.ServerGroup, name); !ok {
		t.Error("the server has no group with the new name")
	}
}

// Drift is also kept for users that are older than the first server.
func TestDriftOfUsersOlderThanTheFirstServer(t *testing.T) {
	g := newEmptyGrid(t)
	g.do("user:admin", &command.CreateUser{
		ID:       "ada",
		Name:     "ada",
		Groups:   []string{fsm.Operators},
		Password: "x",
	})

	id := g.managedServer(fsm.ReportDrift)
	g.completeSync(id)
	g.do("node:h-"+id, &command.ObserveServer{ID: id, Error: "the server cannot be reached"})
	g.do("user:admin", &command.CreateUser{
		ID:       "bob",
		Name:     "bob",
		Groups:   []string{fsm.Operators},
		Password: "x",
	})

	runPlans(g, plan.All())
	g.observe(id, fsm.ServerUser, "ada", "OPERATOR", "BACKUP")
	g.do("node:h-"+id, &command.ObserveServer{ID: id})
	g.completeSync(id)

	if m, _ := g.view().RemoteObject(id, fsm.ServerUser, "ada"); len(m.Facts.Groups) != 2 {
		t.Errorf("undone, although ada has not changed in the cluster: got %q, want 2 of them", m.Facts.Groups)
	}
}

// After a take-over, objects that were not observed yet are not disabled before the next
// observation.
func TestTakeOverWaitsForNextObservation(t *testing.T) {
	g := newEmptyGrid(t)
	id, managed := g.servers(1)[0], fsm.Managed
	g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed, TakeOver: true})
	g.observe(id, fsm.ServerUser, "late", "OPERATOR")
	g.completeSync(id)
	g.do("node:h-"+id, &command.ObserveServer{ID: id})
	g.completeSync(id)
	late, ok := g.view().Users.Named("late")

	m, _ := g.view().RemoteObject(id, fsm.ServerUser, "late")
	switch {
	case !ok:
		t.Error("taken over: Users.Named(late) finds nothing")
	case !late.Enabled:
		t.Error("taken over: late.Enabled = false, want true")
	case !m.Facts.Enabled:
		t.Error("taken over: m.Facts.Enabled = false, want true")
	}
}
