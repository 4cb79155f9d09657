package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/table"
)

// Resolution is how a person has resolved a conflict. It holds until a standalone server
// changes the object.
type Resolution struct {
	Meta            // ID is made of kind and name
	Kind RemoteKind `cbor:"kind"`
	Name string     `cbor:"name"`
	Take string     `cbor:"take"` // id of the server that was right, or [OriginCluster]
	Sum  []byte     `cbor:"sum"`  // hash of the object as standalone servers had it then
}

var resolutions = table.Define(table.Schema[Resolution]{
	Name:  "rulings",
	Meta:  func(d *Resolution) *Meta { return &d.Meta },
	Label: func(d *Resolution) *string { return &d.Name },
})

func (*Resolution) define() (schema table.AnySchema, commands []kind) {
	return resolutions, []kind{
		command[ResolveConflict]("sync.resolve", 1, UsersWrite, ""),
	}
}

func resolutionID(kind RemoteKind, name string) string {
	sum := sha256.Sum256([]byte(name))
	return string(kind) + "." + hex.EncodeToString(sum[:12])
}

// ResolveConflict resolves a conflict. It changes the object in the cluster to what one
// origin has, and all managed servers follow.
type ResolveConflict struct {
	Kind  RemoteKind `cbor:"kind"`
	Name  string     `cbor:"name"`
	Take  string     `cbor:"take"`            // id or name of a server, or [OriginCluster]
	Index uint64     `cbor:"index,omitempty"` // of the conflict as the user saw it; 0 accepts any
}

func (c *ResolveConflict) auditObject() (noun, ref string) { return string(c.Kind) + "s", c.Name }

func (c *ResolveConflict) apply(tx *Tx) (string, error) {
	if err := tx.checkResolver(c.Kind); err != nil {
		return "", err
	}
	dispute := tx.SyncConflict(c.Kind, c.Name)
	if dispute == nil {
		return "", Errorf(NotFound, "there is no conflict about %s %q: all sides agree, or it has been resolved", c.Kind, c.Name)
	}
	if c.Index != 0 && c.Index != dispute.Index {
		return "", Errorf(Precondition, "the conflict about %s %q has changed: it is at index %d, not %d; read it again", c.Kind, c.Name, dispute.Index, c.Index)
	}
	take := c.Take
	if n, ok := tx.Nodes.Find(take); ok && take != OriginCluster {
		take = n.ID
	}
	i := slices.IndexFunc(dispute.Sides, func(s Side) bool { return s.Origin == take })
	if i < 0 {
		return "", invalidField("take", "%q is not a side of the conflict about %s %q; choose one of %s", c.Take, c.Kind, c.Name, strings.Join(tx.origins(dispute), ", "))
	}
	_, _, tx.object = tx.wantedObject(c.Kind, c.Name)
	if take != OriginCluster {
		if err := tx.take(dispute, &dispute.Sides[i]); err != nil {
			return "", err
		}
	}
	tx.recordResolution(dispute, take)
	if _, _, tx.object = tx.wantedObject(c.Kind, c.Name); tx.object.ID == "" {
		tx.object = Object{resolutions.Name, resolutionID(c.Kind, c.Name), c.Name}
	}
	tx.detail = fmt.Sprintf("%s %s: as %s has it (%s)", c.Kind, c.Name, tx.nodeName(take), strings.Join(dispute.Fields, ", "))
	return resolutionID(c.Kind, c.Name), nil
}

// checkResolver returns an error when the author may not change objects of the kind.
func (tx *Tx) checkResolver(kind RemoteKind) error {
	if !slices.ContainsFunc(syncedKinds, func(k syncedKind) bool { return k.kind == kind }) {
		var all []RemoteKind
		for _, k := range syncedKinds {
			all = append(all, k.kind)
		}
		return errcode.NotOneOf("kind", kind, all)
	}
	if by := tx.user(); by != nil && kind != ServerUser && kind != ServerCredential {
		return tx.Access(by).Need(GroupsWrite, string(kind))
	}
	return nil
}

func (t *tables) origins(c *SyncConflict) (names []string) {
	for _, s := range c.Sides {
		names = append(names, t.nodeName(s.Origin))
	}
	return names
}

// recordResolution records the decision, and lets managed servers with drift in the object
// follow it.
func (tx *Tx) recordResolution(c *SyncConflict, take string) {
	for _, side := range c.Sides {
		old, ok := tx.Servers.Get(side.Origin)
		if !ok || !side.drifted {
			continue
		}
		s := *old
		s.Sync.Drift = slices.DeleteFunc(slices.Clone(s.Sync.Drift), func(d Step) bool { return d.Kind == c.Kind && d.Name == c.Name })
		s.Sync.Anew, s.Sync.RetryAt, s.Sync.Failures = true, 0, 0 // the server has to be compared again
		put(tx, tx.Servers, &s)
	}
	put(tx, tx.Resolutions, &Resolution{Meta: Meta{ID: resolutionID(c.Kind, c.Name)}, Kind: c.Kind, Name: c.Name, Take: take, Sum: c.sum()})
}

// take changes an object of the cluster to what a server has.
func (tx *Tx) take(c *SyncConflict, side *Side) error {
	from, f := tx.nodeName(side.Origin), side.Facts
	if f == nil {
		return Errorf(Conflict, "%s has no %s %q; to remove it everywhere, remove it from the cluster", from, c.Kind, c.Name)
	}
	if unknown := tx.unknownGroups(f.Groups); len(unknown) > 0 {
		return Errorf(Conflict, "the cluster has no group %s, which %s %q has on %s; take over the group first", strings.Join(unknown, ", "), c.Kind, c.Name, from)
	}
	m, _ := tx.RemoteObject(side.Origin, c.Kind, c.Name)
	switch c.Kind {
	case ServerUser:
		return tx.takeUserFrom(m, from)
	case ServerGroup:
		return tx.takeGroupFrom(m, from)
	case ServerExternal:
		if !f.Enabled {
			return Errorf(Conflict, "external group %q is disabled on %s, which the cluster does not support; remove it from its groups instead", c.Name, from)
		}
		return tx.setExternalGroup(c.Name, tx.groupIDsThere(f.Groups))
	case ServerCredential:
		return tx.takeCredentialFrom(m, from)
	default:
		return tx.takeListFrom(m, from)
	}
}

// unknownGroups returns those of the server groups that the cluster does not have.
func (t *tables) unknownGroups(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return len(t.groupIDsThere([]string{name})) > 0 })
}

func (tx *Tx) takeUserFrom(m *RemoteObject, from string) error {
	old, ok := tx.Users.Named(m.Name)
	if !ok {
		if err := check.Name(m.Name); err != nil {
			return err
		}
		return tx.takeUser(m, from)
	}
	if err := tx.checkRank(old); err != nil {
		return err
	}
	return tx.copyFromServer(old, &m.Facts)
}

func (tx *Tx) takeGroupFrom(m *RemoteObject, from string) error {
	if !m.Facts.Enabled {
		return Errorf(Conflict, "group %s is disabled on %s; the cluster cannot disable groups", m.Name, from)
	}
	if old, ok := tx.groupByServerName(m.Name); ok {
		g := *old
		g.Description = check.Truncate(m.Facts.Comment, 255)
		if err := tx.checkGroupRank(&g); err != nil {
			return err
		}
		put(tx, tx.Groups, &g)
		return nil
	}
	if err := check.Name(m.Name); err != nil {
		return err
	}
	if err := checkNameFree(tx.Groups, "group", "", m.Name); err != nil {
		return err
	}
	tx.takeGroup(m, from)
	return nil
}

func (tx *Tx) takeCredentialFrom(m *RemoteObject, from string) error {
	old, ok := tx.Credentials.Named(m.Name)
	if !ok || m.Facts.Directory == nil {
		return Errorf(Conflict, "the cluster has no credential %q, and %s does not reveal its secret; create it in the cluster", m.Name, from)
	}
	if err := tx.checkDirectoryRights(); err != nil {
		return err
	}
	c := *old
	c.Enabled, c.Directory = m.Facts.Enabled, *m.Facts.Directory
	if err := tx.checkCredential(&c, old.Servers); err != nil {
		return err
	}
	put(tx, tx.Credentials, &c)
	return nil
}

// Listed finds the object of an access list by the name of the list on servers.
func (t *tables) Listed(name string) (Object, error) {
	noun, object, _ := strings.Cut(name, "/")
	return t.NamedObject(noun, object)
}

func (tx *Tx) takeListFrom(m *RemoteObject, from string) error {
	o, err := tx.Listed(m.Name)
	if err != nil {
		return err
	}
	if err := tx.checkACLChange(o, 0); err != nil {
		return err
	}
	a := &ACL{Meta: Meta{ID: o.Noun + "/" + o.ID}, Noun: o.Noun, Object: o.ID}
	for _, right := range m.Facts.Rights {
		typ, name, _ := strings.Cut(right, "/")
		u, isUser := tx.Users.Named(name)
		ids := tx.groupIDsThere([]string{name})
		switch {
		case typ == "USER" && isUser:
			a.UserIDs = append(a.UserIDs, u.ID)
		case typ == "GROUP" && len(ids) > 0:
			a.GroupIDs = append(a.GroupIDs, ids...)
		default:
			return Errorf(Conflict, "the access list of %s has the entry %q on %s, which the cluster does not support", m.Name, right, from)
		}
	}
	a.UserIDs, a.GroupIDs = sorted(a.UserIDs), sorted(a.GroupIDs)
	put(tx, tx.ACLs, a)
	return nil
}
