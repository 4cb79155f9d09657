package rights_test

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Each command records the gains that its arguments name, and no others.

func (w *world) giveGroups(s *server, owner string, groups ...string) {
	for _, id := range groups {
		w.give(s, fact{who: owned(owner), verb: isIn, group: owned(id)})
	}
}

func (w *world) giveRights(id string, rights []fsm.Right) {
	for _, right := range rights {
		w.give(nil, fact{who: owned(id), verb: hasRight, text: string(right)})
		if right == fsm.DataRead {
			w.give(nil, fact{who: owned(id), verb: hasRole, text: "ReadOnly"})
		}
	}
}

func (w *world) giveEnabling(id string) {
	delete(w.ended, id)
	w.permit(owned(id), isEnabled, w.servers...)
}

// permitUnlocking lets bcm enable the subjects again that it has disabled because the cluster didn't have them.
func (w *world) permitUnlocking(s *server, subjects ...*subject) {
	for _, one := range subjects {
		isStranger := !w.isOwned(one) || w.ownerByName(one) == ""
		if one.lockedOut && isStranger {
			w.permit(one, isEnabled, s)
		}
	}
}

func (w *world) isOwned(one *subject) bool {
	v := w.state.Now()
	return v.Users.Has(one.owner) || v.Groups.Has(one.owner)
}

func (w *world) setMode(s *server, mode fsm.ClusterMode, takeOver bool) {
	cmd := &command.UpdateServer{ID: s.name, Mode: &mode, TakeOver: takeOver}
	w.run(fmt.Sprintf("node mode %s %s --take-over=%v", s.name, mode, takeOver), cmd, func() {
		if takeOver {
			w.permitUnlocking(s, s.subjects...)
		}
	})
}

func (w *world) createUser(name string, groups ...string) {
	id, password := w.unique(name), w.unique(passwordPrefix+name)
	cmd := &command.CreateUser{
		ID:       id,
		Name:     name,
		Groups:   groups,
		Password: password,
		Secret:   []byte(password),
	}

	w.run(fmt.Sprint("user add ", name, " --group ", w.names(groups...)), cmd, func() {
		w.give(nil, fact{who: owned(id), verb: exists})
		w.give(nil, fact{who: owned(id), verb: hasPassword, text: password})
		w.giveGroups(nil, id, groups...)
	})
}

func (w *world) setPassword(u *fsm.User) {
	password := w.unique(passwordPrefix + u.Name)
	w.run("user passwd "+u.Name, &command.UpdateUser{ID: u.ID, Password: &password, Secret: []byte(password)}, func() {
		w.give(nil, fact{who: owned(u.ID), verb: hasPassword, text: password})
	})
}

// renameUser rests, so that the judge knows for whom bcm creates an account.
func (w *world) renameUser(u *fsm.User, name string) {
	w.rest()
	w.run("user update "+u.Name+" --name "+name, &command.UpdateUser{ID: u.ID, Name: &name}, func() {})
}

func (w *world) setGroups(u *fsm.User, groups ...string) {
	cmd := &command.UpdateUser{ID: u.ID, Groups: new(append([]string{}, groups...))}
	w.run(fmt.Sprint("user update ", u.Name, " --group ", w.names(groups...)), cmd, func() {
		w.giveGroups(nil, u.ID, groups...)
		w.permit(owned(u.ID), escapes, w.servers...)
	})
}

func (w *world) createGroup(name string, rights ...fsm.Right) {
	cmd := &command.CreateGroup{ID: w.unique(name), Name: name, Rights: rights}
	w.run(fmt.Sprint("group add ", name, " --right ", rights), cmd, func() { w.giveRights(cmd.ID, rights) })
}

func (w *world) updateGroup(g *fsm.Group, flags string, cmd command.UpdateGroup) {
	cmd.ID = g.ID
	w.run("group update "+g.Name+" "+flags, &cmd, func() {
		w.giveRights(g.ID, fsm.ValueOf(cmd.Rights))
		if fsm.ValueOf(cmd.Enabled) {
			w.giveEnabling(g.ID)
		}
		if cmd.External != nil {
			w.giveMapping(g, *cmd.External)
		}
	})
}

func (w *world) giveMapping(g *fsm.Group, names []string) {
	for _, name := range names {
		w.giveGroups(nil, name, g.ID)
	}

	for _, name := range slices.Concat(without(g.External, names), without(names, g.External)) {
		w.permit(owned(name), escapes, w.servers...)
	}
}

func (w *world) setList(client string, users, groups []string) {
	cmd, ids := &command.PutACL{
		Noun:   "clients",
		Object: client,
		Users:  users,
		Groups: groups,
	}, slices.Concat(users, groups)
	w.run(fmt.Sprint("acl set clients/", client, " ", w.names(ids...)), cmd, func() {
		for _, id := range ids {
			w.give(nil, fact{who: owned(id), verb: isGranted, text: listOf(client)})
		}
	})
}

func (w *world) names(ids ...string) (all []string) {
	for _, id := range ids {
		u, _ := w.state.Now().Users.Get(id)
		g, _ := w.state.Now().Groups.Get(id)
		all = append(all, fsm.ValueOf(u).Name+fsm.ValueOf(g).Name)
	}

	return all
}
