package rights_test

import (
	"fmt"

	"bcm/fsm"
	"bcm/fsm/command"
)

func decision(s *server, one *subject, local bool) fsm.Command {
	target := command.PairingTarget{Server: s.name, Name: one.name, Remote: fmt.Sprint(one.id)}
	return &command.PairObjects{Kind: one.kind, Objects: []command.PairingTarget{target}, Local: local}
}

func (w *world) pairing(s *server, one *subject) {
	line := fmt.Sprint("server sync resolve ", one.kind, " ", one.name, " --link ", s.name)
	w.run(line, decision(s, one, false), func() {
		w.permitUnlocking(s, one)
		if !w.isOwned(one) {
			one.owner, one.foreign = w.ownerByName(one), one.password
		}
		if one.kind == external { // it gets the cluster's mapping
			w.permit(one, escapes, s)
		}
	})
}

func (w *world) leaveLocal(s *server, one *subject) {
	line := fmt.Sprint("server sync resolve ", one.kind, " ", one.name, " --local ", s.name)
	if w.run(line, decision(s, one, true), func() {}) {
		w.rest() // an order may be on its way
		w.disown(one)
	}
}

// take resolves a conflict, as the person sees it.
func (w *world) take(c *fsm.SyncConflict, winner fsm.ConflictSide) {
	cmd := &command.ResolveConflict{Kind: c.Kind, Name: c.Name, Winner: winner.Origin}
	w.run(fmt.Sprint("server sync resolve ", c.Kind, " ", c.Name, " --take ", winner.Origin), cmd, func() {
		for _, side := range c.Sides {
			s := w.server(side.Origin)

			switch {
			case s == nil || side.Facts == nil || c.Kind == fsm.ServerACL:
			case side.Origin == winner.Origin:
				w.giveServerSide(s, s.shownAs(c.Kind, c.Name), side.Facts)
			case winner.Origin == fsm.OriginCluster && side.HasDrifted:
				w.giveClusterSide(s, s.shownAs(c.Kind, c.Name))
				if side.Held == fsm.HeldDoubt { // the person was told about the password, and accepts it
					s.shownAs(c.Kind, c.Name).foreign = ""
				}
			}
		}
	})
}

func (w *world) giveClusterSide(s *server, one *subject) {
	if one.kind == external {
		one.owner = one.name
	}

	if one.owner != "" {
		w.permit(one, isEnabled, s)
		w.permit(one, escapes, s)
	}
}

// giveServerSide gives the cluster's object what the server's has. An imported user gets nothing elsewhere.
func (w *world) giveServerSide(s *server, one *subject, shown *fsm.Facts) {
	w.permitUnlocking(s, one)
	if one.kind == external {
		one.owner = one.name
	}
	if shown.Enabled && one.owner != "" {
		w.giveEnabling(one.owner)
	}

	u, _ := w.state.Now().Users.Get(w.ownerByName(one))
	for _, name := range shown.Groups {
		if one.kind == external || fsm.ValueOf(u).Origin == fsm.OriginCluster {
			w.giveGroups(nil, w.ownerByName(one), fsm.ValueOf(s.named(group, name)).owner)
		}
	}
}

// setServers makes a user belong to some servers. The first account gets the groups, if there are any.
func (w *world) setServers(u *fsm.User, servers []*server, groups []string) {
	line, changes := "user update "+u.Name, []command.AccountChange{}
	for i, s := range servers {
		line, changes = line+" --server "+s.name, append(changes, command.AccountChange{Server: s.name})
		if i == 0 && len(groups) > 0 {
			line, changes[0].Groups = fmt.Sprint(line, "=", w.names(groups...)), &groups
		}
	}

	w.run(line, &command.UpdateUser{ID: u.ID, Servers: &changes}, func() {
		for i, s := range servers {
			_, belonged := u.AccountOn(s.name)
			if !belonged {
				w.give(s, fact{who: owned(u.ID), verb: exists})
				w.permit(owned(u.ID), isEnabled, s)
			}

			if !belonged || changes[i].Groups != nil {
				w.giveGroups(s, u.ID, fsm.ValueOf(changes[i].Groups)...)
				w.permit(owned(u.ID), escapes, s)
			}
		}
	})
}

// syncNow undoes the drift that the policy has left to a person.
func (w *world) syncNow(s *server) {
	stored := w.stored(s)
	w.run("server sync run "+s.name, &command.RetrySync{IDs: []string{s.name}}, func() {
		for _, d := range stored.Sync.Drift {
			one := s.named(d.Kind, d.Name)
			if stored.Policy != fsm.RepairDrift && fsm.ValueOf(one).owner != "" {
				w.permit(one, isEnabled, s)
			}
		}
	})
}
