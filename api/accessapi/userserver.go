package accessapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/model"
	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// ServersOf returns the servers to which a user of the cluster belongs, sorted by name.
func ServersOf(v *fsm.View, u *fsm.User) []UserServer {
	all := []UserServer{}
	if u.Provider != "" || !v.Users.Has(u.ID) {
		return all
	}
	if !u.SomeServers {
		all = append(all, UserServer{Server: fsm.AllServers})
	}

	for _, a := range u.Accounts {
		s := UserServer{Server: model.NodeName(v, a.Server)}
		if a.OwnGroups {
			names := append(model.GroupNames(v, a.Groups), keptGroups(v, u, a.Server)...)
			s.Groups = new(model.List(table.SortedSet(names)))
		}
		if a.Disabled {
			s.Enabled = new(false)
		}

		all = append(all, s)
	}

	slices.SortFunc(all, func(a, b UserServer) int { return cmp.Compare(a.Server, b.Server) })
	return all
}

// keptGroups returns the groups without a pairing in which an account may stay.
func keptGroups(v *fsm.View, u *fsm.User, server string) []string {
	l := v.PairingOn(server, fsm.ServerUser, u.ID)
	if len(l.Kept) == 0 {
		return nil
	}

	m, _ := v.Paired(&l)
	return slices.DeleteFunc(slices.Clone(fsm.ValueOf(m).Facts.Groups), func(name string) bool {
		group, ok := v.RemoteObject(server, fsm.ServerGroup, name)
		return !ok || !slices.Contains(l.Kept, group.Remote)
	})
}

// accountChanges converts the servers of a request.
func accountChanges(servers *[]UserServer) *[]command.AccountChange {
	if servers == nil {
		return nil
	}

	all := []command.AccountChange{}
	for _, s := range *servers {
		change := command.AccountChange{Server: s.Server, Groups: s.Groups, Follow: s.Follow}
		if s.Enabled != nil {
			change.Disabled = new(!*s.Enabled)
		}
		all = append(all, change)
	}

	return &all
}

// changeAccounts makes a command change some accounts, and keep the user's servers.
func changeAccounts(c *rest.Call, cmd *command.UpdateUser, accounts []UserServer) error {
	v := c.View
	u, ok := v.Users.Get(cmd.ID)
	if !ok || len(accounts) == 0 {
		return nil
	}
	if cmd.Servers != nil {
		return rest.Invalid("accounts", "can't be combined with servers; put the settings there")
	}

	var named []string
	for _, a := range accounts {
		n, ok := v.Nodes.Find(a.Server)
		if !ok || !v.Servers.Has(n.ID) {
			return rest.Unknown("accounts", "SEP sesam server", a.Server)
		}

		_, belongs := u.AccountOn(n.ID)
		if !belongs || v.PairingOn(n.ID, fsm.ServerUser, u.ID).Local {
			return rest.Invalid("accounts", "user %s doesn't belong to %s; see bcm user show %s", u.Name, n.Ref(),
				advice.Quote(u.Name))
		}

		named = append(named, n.ID)
	}

	if !u.SomeServers {
		accounts = append(accounts, UserServer{Server: fsm.AllServers})
	}
	for _, a := range u.Accounts {
		if u.SomeServers && !slices.Contains(named, a.Server) {
			accounts = append(accounts, UserServer{Server: a.Server})
		}
	}

	// The index keeps the command from bringing back a server that another request has just taken away.
	cmd.Servers, cmd.IfIndex = accountChanges(&accounts), c.MergesWith(&u.Meta)
	return nil
}

// changesOnServers returns who has gained or lost access on servers since an earlier view.
func changesOnServers(c *rest.Call, before *fsm.View) []preview.AccessChange {
	if c.View.Servers.Len() == 0 {
		return nil
	}

	return slices.DeleteFunc(preview.Between(c, before, c.View), func(change preview.AccessChange) bool {
		u, _ := before.Users.Named(change.Name)
		isFirstRight := u != nil && len(u.Groups) == 0 // it is easy to give an imported user one by mistake
		return change.Server == fsm.OriginCluster && !isFirstRight
	})
}

// noteKeptAccess says where a change of a user doesn't have the effect that its author may expect.
func noteKeptAccess(c *rest.Call, cmd *command.UpdateUser) {
	v := c.View
	u, ok := v.Users.Get(cmd.ID)
	if !ok {
		return
	}

	hasOwnGroups := func(a fsm.Account) bool { return a.OwnGroups }
	if cmd.Groups != nil && cmd.Servers == nil && slices.ContainsFunc(u.Accounts, hasOwnGroups) {
		c.Notice("user " + u.Name + " keeps her groups on SEP sesam servers; change those with --server SERVER=GROUP")
	}

	var waiting []string
	awaitsHer := func(step fsm.Step) bool { return slices.Contains(step.Awaits, u.ID) }
	for s := range v.Servers.By("mode", string(fsm.Managed)) {
		if slices.ContainsFunc(sesamsync.Differences(v, s), awaitsHer) {
			waiting = append(waiting, v.NodeName(s.ID))
		}
	}

	if len(waiting) > 0 && cmd.Password == nil {
		c.Notice(fmt.Sprintf("user %s gains nothing on %s until her password has come through bcm, "+
			"but loses groups at once: let her log in to bcm, or set one with bcm user update %s --password",
			u.Name, strings.Join(table.SortedSet(waiting), ", "), advice.Quote(u.Name)))
	}
}
