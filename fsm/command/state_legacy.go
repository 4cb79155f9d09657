package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// restoreLegacy is the restore before format 15.
func restoreLegacy(r *restoration) {
	r.descends = false // these versions never take a missing token for a deleted one

	for _, name := range []string{fsm.GossipSetting, fsm.GenerationSetting, fsm.VersionSetting, fsm.ClockSetting} {
		presentSetting{}.restore(r, name)
	}
	for _, name := range []string{fsm.CACertificate, fsm.CAKey, fsm.RotationSetting} {
		presentAuthority{}.restore(r, name)
	}

	raiseEpoch(r)
	keepRepositories(r.tx, r.present)

	if r.present.ReplaysBefore(14) {
		keepLastingTokens(r.tx, r.present)
		return
	}

	keepRevocations(r)
	keepProtections(r.tx, r.present)
	awaitLostMachines(r.tx, r.present)
}

func keepRevocations(r *restoration) {
	keepTokens(r)

	for _, g := range slices.Collect(r.tx.Groups.All()) {
		keepGroup(r, *g)
	}
	for _, p := range slices.Collect(r.tx.Providers.All()) {
		keepProvider(r, *p)
	}
	for list := range r.present.ACLs.All() {
		keepList(r, *list)
	}

	keepLabels(r)

	for c := range r.present.Certificates.All() {
		if c.RevokedAt != 0 && r.present.Nodes.Has(c.Node) { // a restore undoes the removal of a node
			keepRow(r.tx, r.tx.Certificates, *c)
		}
	}

	for _, u := range slices.Collect(r.tx.Users.All()) {
		keepUser(r, *u)
	}

	keepSuperusers(r)
}

// keepGroup lets a group give no more than it does now. A removed group comes back disabled.
func keepGroup(r *restoration, g fsm.Group) {
	switch now, exists := r.present.Groups.Get(g.ID); {
	case !exists:
		g.Disabled = true
	case now.Index == g.Index || now.UpdatedAt < g.UpdatedAt:
		return
	default:
		g.Disabled, g.EverDisabled = g.Disabled || now.Disabled, g.EverDisabled || now.EverDisabled
		g.Rights, g.Rank = inBoth(g.Rights, now.Rights), min(g.Rank, now.Rank)
		g.External, g.Claims = inBoth(g.External, now.External), inBoth(g.Claims, now.Claims)
		g.RequireFactor = g.RequireFactor || now.RequireFactor
		g.Limit.NoDownload = g.Limit.NoDownload || now.Limit.NoDownload
		g.Limit.Clients = cmp.Or(now.Limit.Clients, g.Limit.Clients)
	}

	fsm.Put(r.tx, r.tx.Groups, &g)
}

// keepProvider keeps the present settings of a provider. If that is impossible, it comes back disabled.
func keepProvider(r *restoration, p fsm.Provider) {
	switch now, exists := r.present.Providers.Get(p.ID); {
	case !exists, now.Credential != "" && !r.tx.Credentials.Has(now.Credential):
		p.Enabled = false
	case now.Index == p.Index || now.UpdatedAt < p.UpdatedAt:
		return
	default:
		p = *now
	}

	fsm.Put(r.tx, r.tx.Providers, &p)
}

// keepList keeps out those whom a present access list keeps out.
func keepList(r *restoration, now fsm.ACL) {
	tx := r.tx
	old, existed := tx.ACLs.Get(now.ID)
	_, err := tx.NamedObject(now.Noun, now.Object)

	switch {
	case err != nil, existed && (now.Index == old.Index || now.UpdatedAt < old.UpdatedAt):
		return
	case existed:
		now.UserIDs, now.GroupIDs = inBoth(now.UserIDs, old.UserIDs), inBoth(now.GroupIDs, old.GroupIDs)
	default:
		now.UserIDs, now.GroupIDs = onlyThose(now.UserIDs, tx.Users.Has), onlyThose(now.GroupIDs, tx.Groups.Has)
	}

	fsm.Put(tx, tx.ACLs, &now)
}

// keepUser leaves a user no more access than in either state. A missing user comes back disabled: after an
// earlier restore, nobody knows whether they were removed.
func keepUser(r *restoration, u fsm.User) {
	tx := r.tx
	now, exists := r.present.Users.Get(u.ID)
	if exists && r.present.LoginOf(u.ID).UpdatedAt >= tx.LoginOf(u.ID).UpdatedAt {
		copyRow(tx, tx.Logins, r.present.Logins, u.ID)
	}

	switch {
	case !exists:
		u.Enabled = false
		revokeAllTokens(tx, u.ID)
	case now.Index == u.Index || now.UpdatedAt < u.UpdatedAt:
		return
	default:
		u.Enabled = u.Enabled && now.Enabled && now.Provider == u.Provider
		u.Groups = slices.DeleteFunc(slices.Clone(u.Groups), func(id string) bool {
			return r.present.Groups.Has(id) && !slices.Contains(now.Groups, id)
		})

		if now.Provider == u.Provider {
			u.Password, u.Suspended = now.Password, now.Suspended
			u.Controls, u.ChangedByOtherAt = now.Controls, now.ChangedByOtherAt
			copyRow(tx, tx.Passwords, r.present.Passwords, u.ID)
		}
	}

	fsm.Put(tx, tx.Users, &u)
}

// keepProtections carries over into a restored state all that keeps backups from being deleted or mistaken.
func keepProtections(tx *fsm.Tx, previous *fsm.Tables) {
	keepInBoth(tx, tx.Backups, previous.Backups, func(b, now *fsm.Backup) bool {
		old := b.BackupProtection
		if b.Pinned = b.Pinned || now.Pinned; fsm.ValueOf(now.Hold).Until > fsm.ValueOf(b.Hold).Until {
			b.Hold = now.Hold
		}

		return b.BackupProtection != old
	})

	keepInBoth(tx, tx.Tasks, previous.Tasks, func(t, now *fsm.Task) bool {
		old := t.Retention
		t.Retention = greaterNumbers(old, now.Retention)

		return t.Retention != old
	})

	// Otherwise a backup manager would read the paths of a machine from its own disks.
	keepInBoth(tx, tx.Clients, previous.Clients, func(c, now *fsm.Client) bool {
		if c.Node != "" || now.Node == "" {
			return false
		}

		c.Node = fsm.AwaitedAgent
		return true
	})

	for name, isStricter := range map[string]bool{
		fsm.ApprovalSetting: previous.ApprovalRule().Required && !tx.ApprovalRule().Required,
		fsm.BinSetting:      previous.BinRule().Keep > tx.BinRule().Keep,
		fsm.AuditSetting:    previous.AuditRule().Keep > tx.AuditRule().Keep,
	} {
		if isStricter {
			copyRow(tx, tx.Settings, previous.Settings, name)
		}
	}
}

// migrateOnlyServers is what formats 15 and 16 did with an older snapshot, in place of [migrate].
func migrateOnlyServers(tx *fsm.Tx, from int) {
	for _, m := range migrations {
		if m.inOldRestores && m.isDue(from, tx.Version()) {
			m.convert(tx)
		}
	}
}
