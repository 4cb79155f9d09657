package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// takeSide carries out the decision about a conflict. It chooses data, and links no users or groups.
func takeSide(tx *fsm.Tx, c *fsm.SyncConflict, winner *fsm.ConflictSide) error {
	if winner.Origin != fsm.OriginCluster {
		if err := takeFromServer(tx, c, winner); err != nil {
			return err
		}
	}

	for _, side := range c.Sides {
		s, ok := tx.Servers.Get(side.Origin)
		if !ok || !side.HasDrifted || winner.Origin != fsm.OriginCluster {
			continue
		}

		if err := pairOn(tx, s, c.Kind, c.Name).overrule(tx); err != nil {
			return err
		}
	}

	return nil
}

// overrule makes a server get the cluster's object, also where somebody gains access by that.
func (p *pair) overrule(tx *fsm.Tx) error {
	if err := p.checkAuthor(tx); err != nil {
		return err
	}

	kind := p.link.Kind
	drift, _ := sesamsync.DriftOf(p.server, kind, p.name)

	switch {
	case drift.Held == fsm.HeldUnlinked && (kind == fsm.ServerUser || kind == fsm.ServerGroup):
		return nil
	case drift.Held == fsm.HeldUnlinked:
		return p.join(tx)
	case drift.Held == fsm.HeldDoubt:
		p.link.DoubtPassword = false
	case drift.Held == fsm.HeldEntries && p.row != nil:
		p.takeEntries(tx, &drift)
	case drift.Object == "" && (p.row == nil || drift.Held == ""):
		return nil
	case drift.Object == "":
		p.link = fsm.NewOwnLink(p.row)
	}

	p.link.Waiting = false
	order(tx, p.link, append(slices.Clip(drift.Fields), fsm.FactExists)...)
	return nil
}

// takeEntries lets the cluster remove the grants that were added to its list. Denials stay in any case.
func (p *pair) takeEntries(tx *fsm.Tx, drift *fsm.Step) {
	for _, key := range entryKeys(tx, p.server.ID, fsm.Without(p.row.Facts.Rights, drift.Facts.Rights)) {
		if fsm.ListEntry(key).Denies() {
			p.link.Kept = addID(p.link.Kept, key)
		} else {
			p.link.Written = addID(p.link.Written, key)
		}
	}
}

// takeFromServer changes an object of the cluster to what a server has.
func takeFromServer(tx *fsm.Tx, c *fsm.SyncConflict, side *fsm.ConflictSide) error {
	s, _ := tx.Servers.Get(side.Origin)
	p := pairOn(tx, s, c.Kind, c.Name)
	if err := p.checkAuthor(tx); err != nil {
		return err
	}

	switch isPerson := c.Kind == fsm.ServerUser || c.Kind == fsm.ServerGroup; {
	case side.Held == fsm.HeldTakeOver && (side.Facts == nil || c.Kind == fsm.ServerACL),
		side.Held == fsm.HeldLimited:
		return p.separate(tx)
	case side.Held == fsm.HeldUnlinked && isPerson: // it may be another person
		return nil
	case side.Facts == nil:
		return lacksObject(tx.NodeName(s.ID), c)
	case c.Kind == fsm.ServerCredential:
		return adoptCredential(tx, p.row, tx.NodeName(s.ID))
	case p.link.Object == "" && isPerson:
		return importByPerson(tx, p.row)
	case p.link.Object == "":
		markOwn(tx, p.row)
		return nil
	case c.Kind == fsm.ServerUser:
		return p.takeUser(tx)
	case c.Kind == fsm.ServerGroup:
		return p.takeGroup(tx)
	case c.Kind == fsm.ServerExternal:
		return p.takeExternalGroup(tx)
	}

	return p.takeList(tx)
}

// takeUser keeps what concerns only one account in that account.
func (p *pair) takeUser(tx *fsm.Tx) error {
	old, ok := tx.Users.Get(p.link.Object)
	if !ok {
		return p.separate(tx)
	}

	u, facts := new(*old), &p.row.Facts
	a, belongs := old.AccountOn(p.server.ID)
	isImported := old.Origin != fsm.OriginCluster
	linked, own := sesamsync.LinkedGroups(tx.Tables, p.row)

	switch {
	case p.isLinked() && (a.OwnGroups || !belongs || isImported):
		u = keepGroups(tx, withoutAccount(old, a.Server), &p.link, p.row)
	case p.isLinked():
		u, p.link.Kept = withAccount(old, fsm.Account{Server: a.Server}), own
		fallthrough
	case !isImported: // an imported user has a password of her own, and must not get a namesake's rights
		u.Groups = table.SortedSet(append(fsm.Without(old.Groups, groupsOnServers(tx, old)), linked...))
	}

	u.FullName = fsm.Truncate(facts.Comment, fsm.MaxComment)
	u.Enabled = facts.Enabled && (old.Enabled || p.isLinked())
	if p.isLinked() {
		putLink(tx, p.link)
	}

	if a.Disabled && !facts.Enabled { // only the account was disabled, and stays so
		a, _ = u.AccountOn(a.Server)
		a.Disabled, u.Enabled = true, old.Enabled
		u = withAccount(u, a)
	}
	if u.Enabled && !old.Enabled {
		orderEverywhere(tx, fsm.ServerUser, u.ID, fsm.FactEnabled)
	}

	return putCopiedUser(tx, old, u)
}

// takeGroup copies roles only to the link of that server.
func (p *pair) takeGroup(tx *fsm.Tx) error {
	old, ok := tx.Groups.Get(p.link.Object)
	if !ok || old.Predefined {
		return p.separate(tx)
	}

	g := *old
	g.Description = fsm.Truncate(p.row.Facts.Comment, fsm.MaxComment)
	if err := setGroupEnabled(tx, &g, p.row.Facts.Enabled && (!old.Disabled || p.isLinked())); err != nil {
		return err
	}

	if p.isLinked() {
		g.Name = p.row.Name
		keepRoles(tx, &p.link, p.row)
		putLink(tx, p.link)
	}
	if old.Disabled && !g.Disabled {
		orderEverywhere(tx, fsm.ServerGroup, g.ID, fsm.FactEnabled)
	}

	recordRaisedRights(tx, old, &g)
	fsm.Put(tx, tx.Groups, &g)
	return checkGroup(tx, &g)
}

func (p *pair) takeExternalGroup(tx *fsm.Tx) error {
	linked, own := sesamsync.LinkedGroups(tx.Tables, p.row)
	if !p.row.Facts.Enabled || len(linked) == 0 { // the cluster has no such state
		return p.separate(tx)
	}

	p.link.Kept, p.link.Local = own, false
	linkTo(tx, p.link, p.row)
	return setExternalGroup(tx, p.link.Object, linked)
}

// takeList accepts a server's entries on that server. Those that it has removed leave the cluster's list.
func (p *pair) takeList(tx *fsm.Tx) error {
	o, _ := tx.ObjectOfServerACL(p.name) // [pair.checkAuthor] has found it
	old, ok := tx.ACL(o)
	if !ok {
		return p.separate(tx)
	}

	keys := entryKeys(tx, p.server.ID, p.row.Facts.Rights)
	removed := fsm.Without(p.link.Written, keys)
	a := *old
	for _, kind := range []fsm.RemoteKind{fsm.ServerUser, fsm.ServerGroup} {
		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, p.server.ID, kind) {
			if slices.Contains(removed, fsm.Subject(kind, "#"+m.Remote)) {
				l, _ := tx.LinkTo(m)
				g, _ := tx.BuiltInGroup(m.Name)
				ids := []string{fsm.ValueOf(l).Object, fsm.ValueOf(g).ID}
				a.UserIDs, a.GroupIDs = fsm.Without(a.UserIDs, ids), fsm.Without(a.GroupIDs, ids)
			}
		}
	}

	p.link.Kept = fsm.Without(keys, p.link.Written)
	linkTo(tx, p.link, p.row)
	fsm.Put(tx, tx.ACLs, &a)

	return nil
}

// adoptLinked follows a change on a server without a person, as far as nobody gains anything elsewhere by it.
func adoptLinked(tx *fsm.Tx, s *fsm.SesamServer, step *fsm.Step) {
	p := pairOn(tx, s, step.Kind, step.Name)
	if !p.isLinked() {
		return
	}

	old, isUser := tx.Users.Get(step.Object)
	if !isUser {
		linked, _ := sesamsync.LinkedGroups(tx.Tables, p.row)
		isGain := func(id string) bool { // the step can't tell, because it also keeps denied groups
			g, _ := tx.Groups.Get(id)
			return !slices.Contains(g.External, step.Object)
		}

		onlyLoses := len(fsm.Without(step.Was.Groups, step.Facts.Groups)) == 0 && !slices.ContainsFunc(linked, isGain)
		if len(linked) > 0 && onlyLoses && tx.Providers.Len() == 0 {
			_ = setExternalGroup(tx, step.Object, linked) // a change that is refused remains a difference
		}
		return
	}

	u := new(*old)
	a, _ := old.AccountOn(s.ID)
	if a.OwnGroups {
		u = keepGroups(tx, old, &p.link, p.row)
	}

	isOnlyThere := old.SomeServers && len(old.Accounts) == 1 && len(old.Groups) == 0 && old.Password == fsm.NoPassword
	u.FullName = fsm.Truncate(step.Was.Comment, fsm.MaxComment)
	if !a.Disabled && (isOnlyThere || !step.Was.Enabled) {
		u.Enabled = step.Was.Enabled
	}

	putLink(tx, p.link)
	hasChanged := u.FullName != old.FullName || u.Enabled != old.Enabled || !hasSameGroups(old, u)
	if hasChanged && putCopiedUser(tx, old, u) == nil {
		tx.AddAuditRow(fsm.ObjectRef{Noun: fsm.UserSchema.Name, ID: u.ID, Name: u.Name},
			"as on "+tx.NodeName(s.ID)+" now: "+step.Was.Summary())
	}
}
