package command

import (
	"cmp"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// revocations carries the ends of access over into a restored state.
type revocations struct {
	tx       *fsm.Tx
	previous *fsm.Tables
	// descends is set if the previous state has grown from the snapshot, so that a row that it lacks was deleted.
	descends bool
}

func (r revocations) keep() {
	r.keepTokens()

	for _, g := range slices.Collect(r.tx.Groups.All()) {
		r.keepGroup(*g)
	}
	for _, p := range slices.Collect(r.tx.Providers.All()) {
		r.keepProvider(*p)
	}
	for list := range r.previous.ACLs.All() {
		r.keepList(*list)
	}

	r.keepLabels()

	for c := range r.previous.Certificates.All() {
		if c.RevokedAt != 0 && r.previous.Nodes.Has(c.Node) { // a restore undoes the removal of a node
			keepRow(r.tx, r.tx.Certificates, *c)
		}
	}

	for _, u := range slices.Collect(r.tx.Users.All()) {
		r.keepUser(*u)
	}

	if !slices.ContainsFunc(slices.Collect(r.tx.Users.All()), (*fsm.User).IsLocalSuperuser) {
		r.keepSuperusers()
	}
}

func (r revocations) keepTokens() {
	tx := r.tx
	for _, old := range slices.Collect(tx.Tokens.All()) {
		t := *old
		now, exists := r.previous.Tokens.Get(t.ID)

		switch {
		case exists:
			t.Used, t.SeenAt = max(t.Used, now.Used), max(t.SeenAt, now.SeenAt)
		case t.Kind == fsm.Session:
			fsm.Drop(tx, tx.Tokens, t.ID)
			continue
		case r.descends:
			t.Revoked, t.StillAwaited = true, false
		}

		keepRow(tx, tx.Tokens, t)
	}

	for t := range r.previous.Tokens.All() {
		if t.Revoked { // also one that this snapshot lacks, since the next one may have it
			keepRow(tx, tx.Tokens, *t)
		}
	}
}

// keepGroup lets a group give no more than it does now. A removed group comes back disabled.
func (r revocations) keepGroup(g fsm.Group) {
	switch now, exists := r.previous.Groups.Get(g.ID); {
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
func (r revocations) keepProvider(p fsm.Provider) {
	switch now, exists := r.previous.Providers.Get(p.ID); {
	case !exists, now.Credential != "" && !r.tx.Credentials.Has(now.Credential):
		p.Enabled = false
	case now.Index == p.Index || now.UpdatedAt < p.UpdatedAt:
		return
	default:
		p = *now
	}

	fsm.Put(r.tx, r.tx.Providers, &p)
}

// keepLabels gives no client a label back by which a group or a token selects clients.
func (r revocations) keepLabels() {
	selecting := map[string]string{}
	for g := range r.tx.Groups.All() {
		maps.Copy(selecting, fsm.ValueOf(g.Limit.Clients).Labels)
	}
	for t := range r.tx.Tokens.All() {
		maps.Copy(selecting, fsm.ValueOf(t.Limit.Clients).Labels)
	}

	for now := range r.previous.Clients.All() {
		old, existed := r.tx.Clients.Get(now.ID)
		if !existed || now.UpdatedAt < old.UpdatedAt {
			continue
		}

		c := *old
		c.Labels = maps.Clone(c.Labels)
		maps.DeleteFunc(c.Labels, func(key, value string) bool {
			_, selects := selecting[key]
			present, has := now.Labels[key]

			return selects && (!has || present != value)
		})
		if len(c.Labels) < len(old.Labels) {
			fsm.Put(r.tx, r.tx.Clients, &c)
		}
	}
}

// keepList keeps out those whom a present access list keeps out.
func (r revocations) keepList(now fsm.ACL) {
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

func inBoth[T comparable](a, b []T) []T {
	return onlyThose(a, func(item T) bool { return slices.Contains(b, item) })
}

func onlyThose[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// keepUser leaves a user no more access than in either state. A missing user comes back disabled: after an
// earlier restore, nobody knows whether they were removed.
func (r revocations) keepUser(u fsm.User) {
	tx := r.tx
	now, exists := r.previous.Users.Get(u.ID)
	if exists && r.previous.LoginOf(u.ID).UpdatedAt >= tx.LoginOf(u.ID).UpdatedAt {
		copyRow(tx, tx.Logins, r.previous.Logins, u.ID)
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
			return r.previous.Groups.Has(id) && !slices.Contains(now.Groups, id)
		})

		if now.Provider == u.Provider {
			u.Password, u.Suspended = now.Password, now.Suspended
			u.Controls, u.ChangedByOtherAt = now.Controls, now.ChangedByOtherAt
			copyRow(tx, tx.Passwords, r.previous.Passwords, u.ID)
		}
	}

	fsm.Put(tx, tx.Users, &u)
}

// keepSuperusers adds the present local superusers, in place of their namesakes.
func (r revocations) keepSuperusers() {
	tx := r.tx
	for now := range r.previous.Users.All() {
		if !now.IsLocalSuperuser() {
			continue
		}

		namesake, taken := tx.Users.Named(now.Name)
		if taken && namesake.ID != now.ID {
			dropUser(tx, namesake.ID)
		}

		u := *now
		u.Groups = []string{fsm.SuperusersID}
		keepRow(tx, tx.Users, u)
		copyRow(tx, tx.Logins, r.previous.Logins, u.ID)
	}
}

// copyRow copies a row of the state that is being replaced, or its absence.
func copyRow[T any](tx *fsm.Tx, to, from table.Table[T], id string) {
	if row, ok := from.Get(id); ok {
		keepRow(tx, to, *row)
	} else {
		fsm.Drop(tx, to, id)
	}
}
