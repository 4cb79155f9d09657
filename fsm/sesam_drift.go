package fsm

import (
	"fmt"
	"slices"
	"strconv"

	"bcm/fsm/check"
	"bcm/fsm/remote"
)

// NoteDrift records the differences of a server that are left to a person.
type NoteDrift struct {
	ID       string   `cbor:"id"`
	Revision uint64   `cbor:"revision"`       // that the server has reached, apart from the drift
	Drift    []Step   `cbor:"drift"`          // see [Drift]
	Owed     []uint64 `cbor:"owed,omitempty"` // see [SyncState]
	From     uint64   `cbor:"from,omitempty"` // index of the server's row that the plan saw
}

func (c *NoteDrift) apply(tx *Tx) (string, error) {
	node, old, err := tx.server(c.ID)
	if err != nil {
		return "", err
	}
	if old.Mode != Managed || old.Policy == Repair || c.Revision != tx.Revision() || len(c.Drift) > remote.MaxDrift {
		return "", Errorf(Conflict, "server %s is %s with the policy %s, at revision %d", node.Name, old.Mode, old.Policy, tx.Revision())
	}
	if err := old.checkSeen(c.From); err != nil {
		return "", err
	}
	s := *old
	s.Sync.Reached, s.Sync.Anew = c.Revision, false
	tx.recordDrift(&s, c.Drift, c.Owed)
	tx.detail = "differs from what the cluster wants: " + remote.Summary(c.Drift)
	return s.ID, nil
}

// checkSeen returns an error when the server's row has changed since the plan decided about
// its drift, because a person may have decided otherwise. Entries of older versions have no
// such index.
func (s *SesamServer) checkSeen(from uint64) error {
	if from != 0 && s.Index != from {
		return Errorf(Conflict, "server %s was changed at %d, and seen at %d", s.ID, s.Index, from)
	}
	return nil
}

// recordDrift stores the differences that are left to a person. Steps in owed are not
// drift: the server still has to get them, and they are tried again. When there are none,
// earlier failures no longer count.
func (tx *Tx) recordDrift(old *SesamServer, drift []Step, owed []uint64) {
	s := *old
	if len(owed) == 0 {
		s.Sync = SyncState{Reached: old.Sync.Reached, Anew: old.Sync.Anew}
	}
	s.Sync.At, s.Sync.Drift, s.Sync.Owed = tx.At, remote.Drift(drift), owed
	put(tx, tx.Servers, &s)
	tx.markAllOurs(old)
}

// Changed returns the steps that bring a server what was changed in the cluster. The others
// would undo changes that were made on the server. Unless the policy is [Repair], a person
// decides about those.
//
// A difference counts as made on the server in two cases: it was recorded before and the
// cluster still wants the same, or it appeared although the cluster has wanted the same
// since the server was in step.
func (t *tables) Changed(s *SesamServer, steps []Step) (changed []Step) {
	if s.Policy == Repair {
		return steps
	}
	noted := remote.Wishes(s.Sync.Drift)
	for i := range steps {
		if !remote.HasWish(noted, steps[i].Wish) && !t.changedOnServer(s, &steps[i]) {
			changed = append(changed, steps[i])
		}
	}
	return changed
}

// changedOnServer reports whether a difference appeared on a server that was in step.
func (t *tables) changedOnServer(s *SesamServer, step *Step) bool {
	if s.Sync.At == 0 || s.Sync.Anew || len(step.Sealed) > 0 || step.Do == RemoveStep || remote.HasWish(s.Sync.Owed, step.Wish) {
		return false
	}
	_, index, _ := t.wantedObject(step.Kind, step.Name)
	return step.Do == DisableStep || index <= s.Sync.Reached || s.Sync.Compared(t.Revision())
}

// Takeable reports whether the cluster can take over an object that only a server has.
// Objects that the cluster created there itself and no longer wants are removed instead.
func (t *tables) Takeable(s *SesamServer, m *RemoteObject) bool {
	if m.Ours || s.Untouched(m.Kind, m.Name) {
		return false
	}
	switch m.Kind {
	case ServerGroup:
		_, known := t.Groups.Find(m.Name)
		return !known && check.Name(m.Name) == nil && checkMistakable(m.Name) == nil
	case ServerUser:
		_, known := t.Users.Find(m.Name)
		return !known && check.Name(m.Name) == nil && checkMistakable(m.Name) == nil
	case ServerExternal:
		return (m.Facts.Enabled || m.Held) && isExternalName(m.Name) && t.externalGroups()[m.Name] == nil
	}
	return false
}

// takeOver makes the users, groups and external groups that only the server has the
// cluster's own. Objects in owed are skipped, because the server still has to get the
// cluster's changes to them.
//
// Users have no password in the cluster; the server verifies their logins until they get
// one. Groups get no rights in the cluster. An external group that would exceed a limit is
// skipped. When a person asks for the take-over, users that the cluster has already
// disabled on the server are taken over as enabled.
func (tx *Tx) takeOver(s *SesamServer, owed ...Step) error {
	node, ok := tx.Nodes.Get(s.ID)
	if !ok {
		return notFound("node", s.ID)
	}
	for _, kind := range []RemoteKind{ServerGroup, ServerUser, ServerExternal} {
		for _, m := range tx.RemoteObjectsOf(s.ID, kind) {
			isIt := func(o Step) bool { return o.Kind == m.Kind && o.Name == m.Name }
			if !tx.Takeable(s, m) || m.Held && tx.user() == nil || tx.escalates(&User{}, &m.Facts) || slices.ContainsFunc(owed, isIt) {
				continue
			}
			if err := tx.takeObject(m, node.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// takeObject makes one object the cluster's own.
func (tx *Tx) takeObject(m *RemoteObject, from string) error {
	switch m.Kind {
	case ServerGroup:
		g := tx.takeGroup(m, from)
		tx.also(Object{groups.Name, g.ID, g.Name}, "taken over from "+from)
	case ServerUser:
		if err := tx.takeUser(m, from); err != nil {
			return err
		}
		tx.also(Object{users.Name, m.ID, m.Name}, "taken over from "+from+": "+m.Facts.Summary())
	case ServerExternal:
		if err := tx.setExternalGroup(m.Name, tx.groupIDsThere(m.Facts.Groups)); CodeOf(err) == Denied {
			return err
		}
	}
	return nil
}

func (tx *Tx) takeGroup(m *RemoteObject, origin string) *Group {
	g := &Group{Meta: Meta{ID: m.ID}, Name: m.Name, Description: check.Truncate(m.Facts.Comment, 255), Origin: origin}
	if _, taken := tx.Groups.Get(g.ID); taken { // by a group that had this name before it was renamed
		g.ID += "." + strconv.FormatUint(tx.Index, 36)
	}
	put(tx, tx.Groups, g)
	return g
}

func (tx *Tx) takeUser(m *RemoteObject, origin string) error {
	u := &User{Meta: Meta{ID: m.ID}, Name: m.Name, FullName: check.Truncate(m.Facts.Comment, 255), Groups: tx.groupIDsThere(m.Facts.Groups),
		Enabled: m.Facts.Enabled || m.Held, Origin: origin, Password: NoPassword}
	if err := tx.checkRank(u); err != nil {
		return err
	}
	put(tx, tx.Users, u)
	return nil
}

// NoPassword is the password hash of a user without a password. It is the hash of a random
// text that nobody knows, so that a login takes as long as with any other user.
const NoPassword = "$argon2id$v=19$m=19456,t=2,p=1$cuucm405Kqq6ThKnhb6xsQ$Ily7gVCboOkB3bZd7147mqzd1ksVhl2amlBPKFCbNG0" //nolint:gosec // no known password matches

// escalates reports whether following a server would give a user rights to manage users or
// groups without a person's decision. Otherwise, the administrator of one server could soon
// manage all servers.
func (tx *Tx) escalates(old *User, there *Facts) bool {
	was, is := tx.Access(old), tx.Access(&User{Groups: tx.groupIDsThere(there.Groups), Enabled: there.Enabled})
	return tx.user() == nil && (is.May(UsersWrite) || is.May(GroupsWrite)) &&
		slices.ContainsFunc(is.Rights, func(r Right) bool { return !was.May(r) })
}

// groupIDsThere returns the ids of the groups that have those names on servers. It skips
// groups that the cluster doesn't have.
func (t *tables) groupIDsThere(names []string) []string {
	var ids []string
	for _, name := range names {
		if g, ok := t.groupByServerName(name); ok {
			ids = append(ids, g.ID)
		}
	}
	return sorted(ids)
}

// AdoptDrift takes over what was changed on a server: new users, groups and external
// groups, and changes to existing ones. The rest is left to a person. No user is removed
// because one server lacks them, and nobody may manage people because one server says so.
type AdoptDrift struct {
	ID       string `cbor:"id"`
	Revision uint64 `cbor:"revision"`       // that the plan saw
	From     uint64 `cbor:"from,omitempty"` // index of the server's row that the plan saw
}

func (c *AdoptDrift) apply(tx *Tx) (string, error) {
	node, s, err := tx.server(c.ID)
	if err != nil {
		return "", err
	}
	if s.Mode != Managed || s.Policy != Adopt || c.Revision != tx.Revision() {
		return "", Errorf(Conflict, "server %s is %s with the policy %s, at revision %d", node.Name, s.Mode, s.Policy, tx.Revision())
	}
	if err := s.checkSeen(c.From); err != nil {
		return "", err
	}
	steps := tx.Differences(s)
	owed := tx.Changed(s, steps)
	if err := tx.takeOver(s, owed...); err != nil { // first, because users may be in new groups
		return "", err
	}
	for _, step := range remote.Without(steps, owed) {
		if step.Adoptable() {
			tx.adopt(&step, node.Name)
		}
	}
	left := remote.Without(tx.Differences(s), owed)
	tx.recordDrift(s, left, remote.Wishes(owed))
	tx.detail = fmt.Sprintf("%d users and groups are as on the server now", len(tx.notes))
	if len(left) > 0 {
		tx.detail += "; to be decided: " + remote.Summary(left)
	}
	return s.ID, nil
}

// adopt changes an object to what the server has, unless that needs a person's decision or
// would leave no enabled superuser.
func (tx *Tx) adopt(step *Step, from string) {
	if step.Kind == ServerExternal {
		if given := tx.groupIDsThere(tx.externalGroups()[step.Name]); !tx.escalates(&User{Groups: given, Enabled: true}, step.Was) {
			_ = tx.setExternalGroup(step.Name, tx.groupIDsThere(step.Was.Groups)) // a change that is refused remains a difference
		}
		return
	}
	if old, ok := tx.Users.Get(step.User); ok && !tx.escalates(old, step.Was) && tx.copyFromServer(old, step.Was) == nil {
		tx.also(Object{users.Name, old.ID, old.Name}, "as on "+from+" now: "+step.Was.Summary())
	}
}

// copyFromServer changes a user to what a server has. Groups without a counterpart on
// servers stay.
func (tx *Tx) copyFromServer(old *User, f *Facts) error {
	u := *old
	u.Enabled, u.FullName, u.Groups = f.Enabled, check.Truncate(f.Comment, 255), tx.groupIDsThere(f.Groups)
	for _, id := range old.Groups {
		if g, ok := tx.Groups.Get(id); ok && g.serverName() == "" {
			u.Groups = sorted(append(u.Groups, id))
		}
	}
	if err := tx.checkRank(&u); err != nil {
		return err
	}
	if old.superuser() && !u.superuser() {
		if err := tx.checkSuperusers(old.ID); err != nil {
			return err
		}
	}
	tx.markHandled(old, &u)
	put(tx, tx.Users, &u)
	if !u.Enabled || !slices.Equal(old.Groups, u.Groups) {
		tx.endSessions(u.ID, "")
	}
	return nil
}
