package configapi

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"bcm/api/accessapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/spec"
	"bcm/fsm/table"
)

// accounts has the users who don't simply belong to all servers. A key that an entry lacks stays as it is, so that
// an older file enables no account.
var accounts = func() *kind {
	k := &kind{
		section: "accounts",
		noun:    "accounts",
		key:     "user",
		read:    readAccounts,
		plan:    planAccounts,
	}
	k.form = formOf("", spec.Fields{
		{Name: "user", Value: ""},
		{Name: "servers", Value: []string{}},
		{Name: "disabled_on", Value: []string{}},
	})
	k.form.fields[1].usual = []any(nil) // so that the export has an empty list too

	return k
}()

func readAccounts(v *fsm.View) (all []object) {
	for u := range v.Users.All() {
		if u.Provider == "" && (u.SomeServers || len(u.Accounts) > 0) {
			all = append(all, accountsOf(v, u))
		}
	}

	return all
}

func accountsOf(v *fsm.View, u *fsm.User) object {
	servers, disabled := []any{}, []any{}
	for _, s := range serversOf(v, u) {
		if u.SomeServers || s.Server == fsm.AllServers || s.Groups != nil {
			servers = append(servers, spec.ServerText(s.Server, s.Groups))
		}
		if s.Enabled != nil {
			disabled = append(disabled, s.Server)
		}
	}

	return object{"user": u.Name, "servers": servers, "disabled_on": disabled}
}

// serversOf spells out the groups of an imported user's accounts, since that user has none in another grid.
func serversOf(v *fsm.View, u *fsm.User) []accessapi.UserServer {
	all := accessapi.ServersOf(v, u)
	if u.Origin == fsm.OriginCluster {
		return all
	}

	groups := slices.DeleteFunc(slices.Clone(u.Groups), func(id string) bool {
		g, ok := v.Groups.Get(id)
		return !ok || g.ServerName() == ""
	})
	for i, s := range all {
		if s.Groups == nil && s.Server != fsm.AllServers {
			all[i].Groups = new(table.SortedSet(model.GroupNames(v, groups)))
		}
	}

	return all
}

func planAccounts(p *planner, k *kind, entries []*entry) {
	for _, e := range entries {
		change := newChange(k, e)

		switch u, exists := p.trial.View.Users.Named(change.Name); {
		case p.unimported[fsm.FoldName(change.Name)]:
			p.wait("the accounts of "+change.Name, usersImported)
		case !exists:
			p.wait("user "+change.Name, objectsCreated)
		default:
			p.note(change, change.explain(p.rehearseAccounts(change, u)))
		}
	}
}

func (p *planner) rehearseAccounts(change *plannedChange, u *fsm.User) error {
	form, before := change.kind.form, accountsOf(p.trial.View, u)
	wanted := asObject(form.fill(change.entry.fields, before))
	if reflect.DeepEqual(wanted, before) {
		return nil
	}

	servers, err := wantedAccounts(p.trial.View, u, wanted, change.entry.fields["disabled_on"] != nil)
	if err != nil {
		return err
	}

	servers = p.accountChanges(u, servers)
	change.command = func(v *fsm.View) fsm.Command {
		now, _ := v.Users.Named(u.Name)
		return &command.UpdateUser{ID: fsm.ValueOf(now).ID, Servers: &servers}
	}
	if err := change.run(p.trial, nil); err != nil {
		return err
	}

	after, _ := p.trial.View.Users.Get(u.ID)
	if change.Fields = form.compare("", before, accountsOf(p.trial.View, after)); len(change.Fields) > 0 {
		change.Consequences = accountGains(p.trial.View, u, after)
		p.changes = append(p.changes, change)
	}

	return nil
}

// wantedAccounts returns all settings of an entry. With *, it adds the servers that have or need settings of their own.
func wantedAccounts(v *fsm.View, u *fsm.User, wanted object, hasDisabled bool) ([]command.AccountChange, error) {
	all, disabled := []command.AccountChange{}, wanted.texts("disabled_on")
	has := func(server string) bool {
		return slices.ContainsFunc(all, func(c command.AccountChange) bool { return c.Server == server })
	}

	for _, text := range wanted.texts("servers") {
		server, groups, err := spec.ParseServer(text)
		if err != nil {
			return nil, rest.Invalid("servers", "%v", err)
		}
		if s := findServer(v, server); s != nil {
			server = v.NodeName(s.ID)
		}

		all = append(all, command.AccountChange{Server: server, Groups: groups})
	}

	others := slices.Clone(disabled)
	for _, a := range u.Accounts {
		others = append(others, v.NodeName(a.Server))
	}

	for _, server := range others {
		switch {
		case server == fsm.AllServers:
			return nil, rest.Invalid("disabled_on", "takes names of servers; for all of them, run bcm user disable")
		case has(server):
		case has(fsm.AllServers):
			all = append(all, command.AccountChange{Server: server})
		case hasDisabled && slices.Contains(disabled, server):
			return nil, rest.Invalid("disabled_on", "%s is not among the user's servers", server)
		}
	}

	for i := range all {
		all[i].Disabled = new(slices.Contains(disabled, all[i].Server))
	}

	return all, nil
}

// accountChanges keeps only the settings that change, because each one overrules what the server has. It leaves out
// those that have to wait.
func (p *planner) accountChanges(u *fsm.User, wanted []command.AccountChange) []command.AccountChange {
	v, all := p.trial.View, []command.AccountChange{}
	present := map[string]*[]string{}
	for _, s := range serversOf(v, u) {
		present[s.Server] = s.Groups
	}

	for _, c := range wanted {
		s, mayWait := findServer(v, c.Server), slices.Contains(p.servers, c.Server)
		if s == nil && mayWait {
			p.wait("the account of "+u.Name, serverAdded(c.Server))
			continue
		}

		account, _ := u.AccountOn(fsm.ValueOf(s).ID)
		if c.Follow = c.Groups == nil && account.OwnGroups; *c.Disabled == account.Disabled {
			c.Disabled = nil
		}

		if c.Groups != nil && s != nil {
			c.Groups = new(p.accountGroups(u, s, *c.Groups, mayWait))
			if present[c.Server] != nil && slices.Equal(*present[c.Server], *c.Groups) {
				c.Groups = nil
			}
		}

		all = append(all, c)
	}

	return all
}

// accountGroups returns groups by their names in the cluster. If the server's pairings wait, it leaves out the groups
// that the account can't have yet.
func (p *planner) accountGroups(u *fsm.User, s *fsm.SesamServer, refs []string, mayWait bool) (names []string) {
	v := p.trial.View
	account, _ := sesamsync.AccountOn(v.Tables, u, s.ID)

	for _, ref := range refs {
		g, isPaired := sesamsync.GroupOn(v.Tables, s.ID, ref)
		_, isOurs := v.Groups.Find(ref)
		_, isTheirs := v.RemoteObject(s.ID, fsm.ServerGroup, ref)

		switch {
		case isPaired:
			names = append(names, g.Name)
		case !mayWait, isOurs && !isTheirs, slices.Contains(fsm.ValueOf(account).Facts.Groups, ref):
			names = append(names, ref)
		default:
			p.wait("the group "+ref+" of "+u.Name, "the links of "+v.NodeName(s.ID)+" are made")
		}
	}

	return model.List(table.SortedSet(names))
}

// accountGains names the accounts and groups that a user gets by a change, and the groups that she leaves.
func accountGains(v *fsm.View, old, u *fsm.User) (all []string) {
	for s := range v.Servers.All() {
		was, belonged := old.AccountOn(s.ID)
		now, belongs := u.AccountOn(s.ID)
		joined := fsm.Without(u.GroupsOn(s.ID), old.GroupsOn(s.ID))

		left := fsm.Without(old.GroupsOn(s.ID), u.GroupsOn(s.ID))
		if belonged && belongs && len(left) > 0 {
			all = append(all,
				fmt.Sprintf("%s leaves %s on %s", u.Name, someOf(model.GroupNames(v, left)), v.NodeName(s.ID)))
		}

		switch server := v.NodeName(s.ID); {
		case !belongs || now.Disabled:
		case !belonged || was.Disabled:
			all = append(all, fmt.Sprintf("%s gets a working account on %s, in %s", u.Name, server,
				cmp.Or(someOf(model.GroupNames(v, u.GroupsOn(s.ID))), "no group")))
		case len(joined) > 0:
			all = append(all, fmt.Sprintf("%s joins %s on %s", u.Name, someOf(model.GroupNames(v, joined)), server))
		}
	}

	return all
}
