package command

import (
	"maps"
	"slices"

	"bcm/fsm"
)

// These parts of the rules in state_rules.go carry the ends of access over into a restored state.

func keepTokens(r *restoration) {
	tx := r.tx
	keepLastingTokens(tx, r.present)

	for _, old := range slices.Collect(tx.Tokens.All()) {
		t := *old
		now, exists := r.present.Tokens.Get(t.ID)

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

	for t := range r.present.Tokens.All() {
		if t.Revoked { // also one that this snapshot lacks, since the next one may have it
			keepRow(tx, tx.Tokens, *t)
		}
	}
}

// keepLabels gives no client a label back by which a group or a token selects clients.
func keepLabels(r *restoration) {
	selecting := map[string]string{}
	for g := range r.tx.Groups.All() {
		maps.Copy(selecting, fsm.ValueOf(g.Limit.Clients).Labels)
	}
	for t := range r.tx.Tokens.All() {
		maps.Copy(selecting, fsm.ValueOf(t.Limit.Clients).Labels)
	}

	for now := range r.present.Clients.All() {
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

// keepSuperusers adds the present local superusers, in place of their namesakes, if no other is left.
func keepSuperusers(r *restoration) {
	tx := r.tx
	if slices.ContainsFunc(slices.Collect(tx.Users.All()), (*fsm.User).IsLocalSuperuser) {
		return
	}

	for now := range r.present.Users.All() {
		if !now.IsLocalSuperuser() {
			continue
		}

		namesake, taken := tx.Users.Named(now.Name)
		if taken && namesake.ID != now.ID {
			dropUser(tx, namesake.ID)
		}

		u := *now
		u.Groups = []string{fsm.SuperusersID}
		if hasPairings(tx) {
			mergeAccounts(r, &u, now, now)
		}

		keepRow(tx, tx.Users, u)
		copyRow(tx, tx.Logins, r.present.Logins, u.ID)
	}
}

// adjustUser also disables a user who now logs in elsewhere, because that may be another person.
func adjustUser(r *restoration, u, saved, now *fsm.User) {
	if saved.Provider != now.Provider || saved.Subject != now.Subject && saved.Subject != "" {
		u.Enabled = false
	}
	if !r.tx.Providers.Has(u.Provider) && u.Provider != saved.Provider {
		u.Provider, u.Subject = "", ""
	}

	mergeAccounts(r, u, saved, now)
}

// closeUser lets a missing user come back disabled, and without accounts on servers. After an earlier restore, it is
// unknown whether the user was removed.
func closeUser(r *restoration, u *fsm.User) {
	u.Enabled, u.Accounts = false, nil
	u.SomeServers = u.SomeServers || u.Provider == "" && r.tx.Servers.Len() > 0
	revokeAllTokens(r.tx, u.ID)
}

func isPresentLogin(r *restoration, l *fsm.Login) bool {
	saved, now := r.tx.LoginOf(l.ID), r.present.LoginOf(l.ID)
	return r.tx.Users.Has(l.ID) && r.present.Users.Has(l.ID) && !r.isOutdated(&saved.Meta, &now.Meta)
}

func isPasswordOfRestoredUser(r *restoration, p *fsm.ServerPassword) bool {
	return r.tx.Users.Has(p.ID)
}

// isPresentCertificate includes the revocations of removed nodes, which therefore have to join again.
func isPresentCertificate(r *restoration, c *fsm.Certificate) bool {
	if c.Kind != fsm.MemberCertificate {
		return true
	}

	now, exists := r.present.Certificates.Get(c.ID)
	return exists && (now.RevokedAt != 0 || r.tx.Nodes.Has(c.Node) && !r.tx.Certificates.Has(c.ID))
}

// adjustProvider disables a provider whose present credential the restore takes away.
func adjustProvider(r *restoration, p, saved, _ *fsm.Provider) {
	if p.Credential != "" && !r.tx.Credentials.Has(p.Credential) {
		p.Enabled, p.Credential = false, saved.Credential
	}
}

func keepNewList(r *restoration, list *fsm.ACL) bool {
	list.UserIDs, list.GroupIDs = onlyThose(list.UserIDs, r.tx.Users.Has), onlyThose(list.GroupIDs, r.tx.Groups.Has)
	_, err := r.tx.NamedObject(list.Noun, list.Object)
	return err == nil || fsm.IsRemoteID(list.Object)
}

func closeApproval(r *restoration, a *fsm.Approval) {
	if a.Status == fsm.ApprovalPending {
		a.Status, a.DecidedAt = fsm.ApprovalExpired, r.tx.At
	}
}
