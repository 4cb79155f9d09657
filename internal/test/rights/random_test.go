package rights_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/internal/test/testenv"
)

var (
	seeds     = flag.Uint64("seeds", testenv.Size[uint64](20, 1000), "number of random histories")
	firstSeed = flag.Uint64("seed", testenv.FirstSeed(), "seed of the first one")
)

func TestRandomHistories(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			format := fsm.Version
			if seed%4 == 3 {
				format = formerFormat
			}

			live(t, seed, format, randomHistory).report(t)
		})
	}
}

func randomHistory(w *world) {
	w.unjudged = w.state.Now().Version() == formerFormat
	for _, name := range []string{"A", "B", "C"} {
		w.fill(w.addServer(name, variant{
			Strict:       w.oneIn(2),
			UserWins:     w.oneIn(2),
			NoUsers:      w.oneIn(8),
			DropsDenials: w.oneIn(6),
		}))
	}

	w.rest()
	for _, s := range w.servers {
		w.takeSteps(w.IntN(5))
		w.setRandomPolicy(s)
		w.takeOver(s)

		if w.unjudged && (w.oneIn(3) || s.name == "C") {
			w.takeSteps(w.IntN(5))
			w.upgrade()
		}
	}

	w.takeSteps(30)
	for range 6 { // brings more servers in step
		w.resolveAny()
		w.pass(time.Second)
	}

	w.syncAgain()
}

// takeSteps often begins a step while bcm still works on the last one.
func (w *world) takeSteps(n int) {
	for ; n > 0 && w.findings == nil; n-- {
		if w.oneIn(6) {
			w.fault = pick(w, lostRequests, lostAnswers, lostReports, killedLeader)
			w.logf("from now on, %s", w.fault)
		}

		pick(w, w.changeUser, w.changeUser, w.changeGroup, w.changeList, w.changeServer,
			w.editSubject, w.editServer, w.resolveAny, w.decideAny, w.changeImage)()

		if w.oneIn(5) {
			w.rest()
		} else {
			w.pass(time.Duration(w.IntN(600)) * time.Millisecond)
		}
	}
}

var (
	userNames  = []string{"ada", "bob", "eve", "mueller", "otto", "rosa"}
	groupNames = []string{"desk", "support", "tape"}
)

func (w *world) oneIn(n int) bool { return w.IntN(n) == 0 }

func (w *world) hasPairings() bool { return w.state.Now().Version() > formerFormat }

func pick[T any](w *world, all ...T) (none T) {
	if len(all) == 0 {
		return none
	}
	return all[w.IntN(len(all))]
}

// some returns up to n items in random order.
func some[T any](w *world, n int, all ...T) []T {
	all = append([]T{}, all...)
	w.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(n, len(all))]
}

func (w *world) spell(name string) string {
	if w.oneIn(5) {
		return strings.ToUpper(name[:1]) + name[1:]
	}
	return name
}

// nameInCluster rests before a name is used again, so that the judge knows for whom bcm creates a subject.
func (w *world) nameInCluster(names []string) string {
	name := pick(w, names...)
	id := w.lastNamed[fsm.FoldName(name)]
	if id != "" && !strings.EqualFold(w.names(id)[0], name) {
		w.rest()
	}
	if taken := w.names(w.lastNamed[fsm.FoldName(name)])[0]; strings.EqualFold(taken, name) {
		return w.unique(name) // the API refuses it in any case
	}

	return w.spell(name)
}

func (w *world) fill(s *server) {
	for _, name := range some(w, 1+w.IntN(2), groupNames...) {
		w.addServerGroup(s, w.spell(name), w.someRoles()...)
	}

	for _, name := range some(w, 2+w.IntN(3), userNames...) {
		w.addAccount(s, w.spell(name), !w.oneIn(4), w.someGroupsOf(s)...)
	}

	for _, name := range some(w, w.IntN(3), externalNames...) {
		w.mapExternal(s, name, w.someGroupsOf(s)...)
	}

	for range w.IntN(6) {
		w.setRandomEntry(s, pick(w, "allow", "deny"))
	}
}

func (w *world) someRoles() []string { return some(w, w.IntN(3), "ReadOnly", "All") }

func (w *world) someGroupsOf(s *server) (names []string) {
	for _, g := range some(w, 1+w.IntN(2), s.all(group)...) {
		names = append(names, g.name)
	}
	return names
}

func (w *world) someGroups(n int) (ids []string) {
	for _, g := range some(w, n, slices.Collect(w.state.Now().Groups.All())...) {
		ids = append(ids, g.ID)
	}
	return ids
}

func (w *world) anyUser() *fsm.User {
	users := filter(slices.Collect(w.state.Now().Users.All()), func(u *fsm.User) bool { return u.ID != chief })
	slices.SortFunc(users, func(a, b *fsm.User) int { return strings.Compare(a.Name, b.Name) })
	return pick(w, users...)
}

func (w *world) setRandomEntry(s *server, side string) {
	w.setEntry(s, pick(w, listOf("db"), listOf("web"), "Locations/0"), pick(w, s.all(user, group)...), side)
}

func (w *world) setRandomPolicy(s *server) {
	policy := pick(w, fsm.RepairDrift, fsm.ReportDrift, fsm.AdoptDrift)
	cmd := &command.UpdateServer{ID: s.name, Policy: &policy}
	w.run(fmt.Sprint("node update ", s.name, " --drift ", policy), cmd, func() {})
}

func (w *world) changeUser() {
	switch u, n := w.anyUser(), w.IntN(12); {
	case u == nil || n < 2:
		w.createUser(w.nameInCluster(userNames), w.someGroups(1+w.IntN(2))...)
	case n == 2:
		w.end(u, "disable", &command.UpdateUser{ID: u.ID, Enabled: new(false)})
	case n == 3:
		w.end(u, "remove", &command.RemoveUser{ID: u.ID})
	case n == 4:
		w.run("user enable "+u.Name, &command.UpdateUser{ID: u.ID, Enabled: new(true)}, func() { w.giveEnabling(u.ID) })
	case n < 7:
		w.setGroups(u, w.someGroups(w.IntN(3))...)
	case n < 9 && w.hasPairings():
		w.setServers(u, some(w, w.IntN(4), w.servers...), w.someGroups(w.IntN(3)))
	case n == 9 && w.hasPairings() && u.Enabled && u.Password != fsm.NoPassword:
		w.logIn(u)
	case n == 10 && w.state.Now().Version() >= 16:
		w.renameUser(u, w.unique(u.Name))
	default:
		w.setPassword(u)
	}
}

func (w *world) changeGroup() {
	all := slices.Collect(w.state.Now().Groups.All())
	g := pick(w, filter(all, func(g *fsm.Group) bool { return !g.Predefined })...)
	rights := some(w, 1+w.IntN(2), fsm.DataRead, fsm.BackupsRestore)

	switch n := w.IntN(9); {
	case n < 2:
		names := some(w, w.IntN(3), externalNames...)
		w.updateGroup(pick(w, all...), fmt.Sprint("--external ", names), command.UpdateGroup{External: &names})
	case g == nil || n == 2:
		w.createGroup(w.nameInCluster(groupNames), rights...)
	case n == 3:
		w.run("group remove "+g.Name, &command.RemoveGroup{ID: g.ID}, func() { w.giveMapping(g, nil) })
	case n == 4:
		w.updateGroup(g, fmt.Sprint("--right ", rights), command.UpdateGroup{Rights: &rights})
	case n == 5:
		w.updateGroup(g, fmt.Sprint("--enabled=", g.Disabled), command.UpdateGroup{Enabled: &g.Disabled})
	case n == 6 && g.Limit.Clients == nil:
		w.updateGroup(g, "--client db", command.UpdateGroup{Limit: command.LimitChange{Clients: &[]string{"db"}}})
	case n == 6:
		w.updateGroup(g, "--all-clients", command.UpdateGroup{Limit: command.LimitChange{AllClients: new(true)}})
	default:
		name := w.nameInCluster(append([]string{"team", "crew"}, groupNames...))
		w.updateGroup(g, "--name "+name, command.UpdateGroup{Name: &name})
	}
}

func (w *world) changeList() {
	switch client, u := pick(w, clientNames...), w.anyUser(); {
	case w.oneIn(4):
		w.run("acl remove clients/"+client, &command.RemoveACL{Noun: "clients", Object: client}, func() {})
	case u == nil:
		w.setList(client, nil, w.someGroups(2))
	default:
		w.setList(client, []string{u.ID}, w.someGroups(w.IntN(3)))
	}
}

func (w *world) changeServer() {
	switch s := pick(w, w.servers...); w.IntN(6) {
	case 0:
		w.setMode(s, pick(w, fsm.Standalone, fsm.Managed), false)
	case 1, 2:
		w.takeOver(s)
	case 3:
		w.setRandomPolicy(s)
	default:
		w.syncNow(s)
	}
}

// editSubject rests after a deletion or a new name, because a replacement with the same id and name between two
// reads looks like a change.
func (w *world) editSubject() {
	s := pick(w, w.servers...)
	switch one, n := pick(w, filter(s.all(user, group, external), isCustom)...), w.IntN(8); {
	case one == nil:
	case n == 0:
		w.edit(s, "v2/"+tableOf[one.kind]+"/delete", one.id)
		w.rest()
	case n < 4:
		w.update(s, one, "enabled", !s.has(fact{who: one, verb: isEnabled}))
	case one.kind == external:
		w.mapExternal(s, one.name, w.someGroupsOf(s)...)
	case n == 4:
		w.renameOnServer(s, one)
	case one.kind == group:
		w.edit(s, "roleRelations", body{"groupId": one.id, "roleId": pick(w, s.Profile.Roles...).ID})
	case n == 5:
		w.update(s, one, "password", w.unique(passwordPrefix+one.name))
	default:
		w.update(s, one, "groups", w.someGroupsOf(s))
	}
}

func (w *world) editServer() {
	switch s := pick(w, w.servers...); w.IntN(8) {
	case 0, 1:
		w.addAccount(s, w.spell(pick(w, userNames...)), !w.oneIn(4), w.someGroupsOf(s)...)
	case 2:
		w.addServerGroup(s, w.spell(pick(w, groupNames...)), w.someRoles()...)
	case 3:
		w.mapExternal(s, pick(w, externalNames...), w.someGroupsOf(s)...)
	case 4:
		w.edit(s, fmt.Sprintf("roleRelations/%d/delete", pick(w, s.Rows("roleRelations")...).Int("id")), nil)
	default:
		w.setRandomEntry(s, pick(w, "allow", "deny", "deny", ""))
	}
}

func (w *world) resolveAny() {
	c := pick(w, sesamsync.SyncConflicts(w.state.Now().Tables)...)
	if c == nil {
		return
	}

	side := pick(w, c.Sides...)
	s := w.server(side.Origin)
	if side.Held == fsm.HeldUnpaired && !w.oneIn(3) {
		w.decide(s, s.named(c.Kind, c.Name))
	} else {
		w.take(c, side)
	}
}

func (w *world) decideAny() {
	s := pick(w, w.servers...)
	w.decide(s, pick(w, filter(s.all(user, group, external), isCustom)...))
}

func (w *world) decide(s *server, one *subject) {
	switch {
	case one == nil || !w.hasPairings():
	case w.oneIn(4):
		w.leaveLocal(s, one)
	default:
		w.pairing(s, one)
	}
}
