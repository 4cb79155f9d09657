package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamaccount"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// takeSide carries out the decision about a conflict. It chooses data, and pairs no users or groups.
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

	drift, _ := sesamsync.DriftOf(p.server, p.pairing.Kind, p.name)

	switch sesamaccount.DecideClusterWins(sesamaccount.Conflict{
		Kind:      p.pairing.Kind,
		Held:      drift.Held,
		OnServer:  p.row != nil,
		InCluster: drift.Object != "",
	}) {
	case sesamaccount.Leave:
		return nil
	case sesamaccount.Join:
		return p.join(tx)
	case sesamaccount.AcceptPassword:
		p.pairing.DoubtPassword = false
	case sesamaccount.TakeEntries:
		p.takeEntries(tx, &drift)
	case sesamaccount.EndOwn:
		p.pairing = fsm.NewOwnPairing(p.row)
	}

	p.pairing.Waiting = false
	order(tx, p.pairing, append(slices.Clip(drift.Fields), fsm.FactExists)...)
	return nil
}

// takeEntries lets the cluster remove the grants that were added to its list. Denials stay in any case.
func (p *pair) takeEntries(tx *fsm.Tx, drift *fsm.Step) {
	for _, key := range entryKeys(tx, p.server.ID, fsm.Without(p.row.Facts.Rights, drift.Facts.Rights)) {
		if fsm.ListEntry(key).Denies() {
			p.pairing.Kept = addID(p.pairing.Kept, key)
		} else {
			p.pairing.Written = addID(p.pairing.Written, key)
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

	switch sesamaccount.DecideServerWins(sesamaccount.Conflict{
		Kind:      c.Kind,
		Held:      side.Held,
		OnServer:  side.Facts != nil,
		InCluster: p.pairing.Object != "",
	}) {
	case sesamaccount.Separate:
		return p.separate(tx)
	case sesamaccount.Refuse:
		return lacksObject(tx.NodeName(s.ID), c)
	case sesamaccount.Import:
		return importByPerson(tx, p.row)
	case sesamaccount.LeaveToServer:
		markOwn(tx, p.row)
	case sesamaccount.Copy:
		return p.copyFromServer(tx)
	}

	return nil
}

func (p *pair) copyFromServer(tx *fsm.Tx) error {
	switch p.pairing.Kind {
	case fsm.ServerCredential:
		return adoptCredential(tx, p.row, tx.NodeName(p.server.ID))
	case fsm.ServerUser:
		return p.takeUser(tx)
	case fsm.ServerGroup:
		return p.takeGroup(tx)
	case fsm.ServerExternal:
		return p.takeExternalGroup(tx)
	}

	return p.takeList(tx)
}

// takeUser copies a server's version of a user.
func (p *pair) takeUser(tx *fsm.Tx) error {
	old, ok := tx.Users.Get(p.pairing.Object)
	if !ok {
		return p.separate(tx)
	}

	account, belongs := old.AccountOn(p.server.ID)
	decision := sesamaccount.DecideUserCopy(sesamaccount.UserConflict{
		IsPaired:          p.isPaired(),
		IsImported:        old.Origin != fsm.OriginCluster,
		HasOwnGroups:      account.OwnGroups || !belongs,
		UserIsEnabled:     old.Enabled,
		AccountIsDisabled: account.Disabled,
		IsEnabledOnServer: p.row.Facts.Enabled,
	})

	u := p.withGroupsOfAccount(tx, old, decision.Groups)
	u.FullName = fsm.Truncate(p.row.Facts.Comment, fsm.MaxComment)
	u.Enabled = decision.UserIsEnabled
	if p.isPaired() {
		putPairing(tx, p.pairing)
	}

	if decision.AccountStaysDisabled {
		account, _ = u.AccountOn(p.server.ID)
		account.Disabled = true
		u = withAccount(u, account)
	}
	if u.Enabled && !old.Enabled {
		orderEverywhere(tx, fsm.ServerUser, u.ID, fsm.FactEnabled)
	}

	isRenamed := p.isPaired() && fsm.FoldName(p.row.Name) != fsm.FoldName(u.Name)
	if isRenamed && hasIdentities(tx) {
		if err := renameUser(tx, u, p.row.Name); err != nil {
			return err
		}
	}

	return putCopiedUser(tx, old, u)
}

// withGroupsOfAccount returns a copy of a user who has got the groups of the server's account.
func (p *pair) withGroupsOfAccount(tx *fsm.Tx, old *fsm.User, target sesamaccount.GroupTarget) *fsm.User {
	u := new(*old)

	switch target {
	case sesamaccount.ToAccount:
		u = keepGroups(tx, withoutAccount(old, p.server.ID), &p.pairing, p.row)
	case sesamaccount.ToUser:
		paired, own := sesamsync.PairedGroups(tx.Tables, p.row)
		if p.isPaired() {
			u = withAccount(old, fsm.Account{Server: p.server.ID})
			p.pairing.Kept = own
		}

		onlyInGrid := fsm.Without(old.Groups, groupsOnServers(tx, old))
		u.Groups = table.SortedSet(append(onlyInGrid, paired...))
	}

	return u
}

// takeGroup copies roles only to the pairing of that server.
func (p *pair) takeGroup(tx *fsm.Tx) error {
	old, ok := tx.Groups.Get(p.pairing.Object)
	if !ok || old.Predefined {
		return p.separate(tx)
	}

	g := *old
	g.Description = fsm.Truncate(p.row.Facts.Comment, fsm.MaxComment)
	if err := setGroupEnabled(tx, &g, p.row.Facts.Enabled && (!old.Disabled || p.isPaired())); err != nil {
		return err
	}

	if p.isPaired() {
		g.Name = p.row.Name
		keepRoles(tx, &p.pairing, p.row)
		putPairing(tx, p.pairing)
	}
	if old.Disabled && !g.Disabled {
		orderEverywhere(tx, fsm.ServerGroup, g.ID, fsm.FactEnabled)
	}

	recordRaisedRights(tx, old, &g)
	fsm.Put(tx, tx.Groups, &g)
	return checkGroup(tx, &g)
}

func (p *pair) takeExternalGroup(tx *fsm.Tx) error {
	paired, own := sesamsync.PairedGroups(tx.Tables, p.row)
	if !p.row.Facts.Enabled || len(paired) == 0 { // the cluster has no such state
		return p.separate(tx)
	}

	p.pairing.Kept, p.pairing.Local = own, false
	pairWith(tx, p.pairing, p.row)
	return setExternalGroup(tx, p.pairing.Object, paired)
}

// takeList accepts a server's entries on that server. Those that it has removed leave the cluster's list.
func (p *pair) takeList(tx *fsm.Tx) error {
	o, _ := tx.ObjectOfListOn(p.server.ID, p.name) // [pair.checkAuthor] has found it
	old, ok := tx.ACL(o)
	if !ok {
		return p.separate(tx)
	}

	keys := entryKeys(tx, p.server.ID, p.row.Facts.Rights)
	removed := fsm.Without(p.pairing.Written, keys)
	a := *old
	for _, kind := range []fsm.RemoteKind{fsm.ServerUser, fsm.ServerGroup} {
		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, p.server.ID, kind) {
			if slices.Contains(removed, fsm.Subject(kind, "#"+m.Remote)) {
				l, _ := tx.PairingTo(m)
				g, _ := tx.BuiltInGroup(m.Name)
				ids := []string{fsm.ValueOf(l).Object, fsm.ValueOf(g).ID}
				a.UserIDs, a.GroupIDs = fsm.Without(a.UserIDs, ids), fsm.Without(a.GroupIDs, ids)
			}
		}
	}

	p.pairing.Kept = fsm.Without(keys, p.pairing.Written)
	pairWith(tx, p.pairing, p.row)
	fsm.Put(tx, tx.ACLs, &a)

	return nil
}

// adoptPaired follows a change on a server without a person, as far as nobody gains anything elsewhere by it.
func adoptPaired(tx *fsm.Tx, s *fsm.SesamServer, step *fsm.Step) {
	p := pairOn(tx, s, step.Kind, step.Name)
	if !p.isPaired() {
		return
	}

	old, isUser := tx.Users.Get(step.Object)
	if !isUser {
		paired, _ := sesamsync.PairedGroups(tx.Tables, p.row)
		isGain := func(id string) bool { // the step can't tell, because it also keeps denied groups
			g, _ := tx.Groups.Get(id)
			return !slices.Contains(g.External, step.Object)
		}

		onlyLoses := len(fsm.Without(step.Was.Groups, step.Facts.Groups)) == 0 && !slices.ContainsFunc(paired, isGain)
		if len(paired) > 0 && onlyLoses && tx.Providers.Len() == 0 {
			_ = setExternalGroup(tx, step.Object, paired) // a change that is refused remains a difference
		}
		return
	}

	u := new(*old)
	a, _ := old.AccountOn(s.ID)
	if a.OwnGroups {
		u = keepGroups(tx, old, &p.pairing, p.row)
	}

	isOnlyThere := old.SomeServers && len(old.Accounts) == 1 && len(old.Groups) == 0 && old.Password == fsm.NoPassword
	u.FullName = fsm.Truncate(step.Was.Comment, fsm.MaxComment)
	if !a.Disabled && (isOnlyThere || !step.Was.Enabled) {
		u.Enabled = step.Was.Enabled
	}

	putPairing(tx, p.pairing)
	hasChanged := u.FullName != old.FullName || u.Enabled != old.Enabled || !hasSameGroups(old, u)
	if hasChanged && putCopiedUser(tx, old, u) == nil {
		tx.AddAuditRow(fsm.ObjectRef{Noun: fsm.UserSchema.Name, ID: u.ID, Name: u.Name},
			"as on "+tx.NodeName(s.ID)+" now: "+step.Was.Summary())
	}
}
