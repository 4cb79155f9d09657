package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// PutACL sets the access list of an object and replaces the one that it has.
type PutACL struct {
	Noun    string   `cbor:"noun"`
	Object  string   `cbor:"object"` // id or name
	IfIndex uint64   `cbor:"if_index,omitempty"`
	Users   []string `cbor:"users,omitempty"`  // ids or names
	Groups  []string `cbor:"groups,omitempty"` // ids or names

	IsFirst bool `cbor:"first,omitempty" since:"16"` // refuses the change if the object has a list
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *PutACL) AuditObject() (noun, ref string) { return c.Noun, c.Object }

// Apply refuses an author whom a current list excludes.
func (c *PutACL) Apply(tx *fsm.Tx) (string, error) {
	s, err := tx.Select(c.Noun, c.Object)
	if err != nil {
		return "", err
	}
	if err := checkListChange(tx, s, c.IfIndex); err != nil {
		return "", err
	}

	o := firstOf(tx, s)
	_, exists := tx.ACL(o)
	if exists && c.IsFirst {
		return "", fsm.Errorf(fsm.Precondition, "%s/%s has got an access list; read it", o.Noun, o.Name)
	}

	a := &fsm.ACL{
		ID:     o.Noun + "/" + o.ID,
		Noun:   o.Noun,
		Object: o.ID,
	}

	for _, ref := range c.Users {
		u, ok := tx.Users.Find(ref)
		if !ok {
			return "", fsm.UnknownField("users", "user", ref)
		}
		a.UserIDs = append(a.UserIDs, u.ID)
	}

	for _, ref := range c.Groups {
		g, ok := tx.Groups.Find(ref)
		if !ok {
			return "", fsm.UnknownField("groups", "group", ref)
		}
		a.GroupIDs = append(a.GroupIDs, g.ID)
	}

	a.UserIDs = table.SortedSet(a.UserIDs)
	a.GroupIDs = table.SortedSet(a.GroupIDs)
	tx.Object = fsm.ObjectRef{
		Noun: fsm.ACLSchema.Name,
		ID:   a.ID,
		Name: o.Name,
	}

	putLists(tx, s, a)
	return a.ID, nil
}

// firstOf returns the selected object that stands for the others in messages.
func firstOf(tx *fsm.Tx, s fsm.Selection) fsm.ObjectRef {
	o := s.Objects()[0]
	if o.Name == "" {
		o.Name = tx.QualifiedName(o.ID)
	}

	return o
}

// putLists gives a list to the selected objects. Namesakes on servers share it only with an object of the cluster.
func putLists(tx *fsm.Tx, s fsm.Selection, a *fsm.ACL) {
	isOneObject := s.Own.ID == "" && slices.Equal(s.OnServers, tx.SharersOfList(s.OnServers[0]))
	uncover(tx, s)

	switch {
	case isOneObject:
		tx.CoverOnServers(a, s.OnServers)
	case s.Own.ID == "":
		a.OnServers = s.OnServers
		tx.GiveListToServers(*a)
	default:
		old, _ := tx.ACLs.Get(a.ID)
		tx.CoverOnServers(a, slices.Concat(fsm.ValueOf(old).OnServers, s.OnServers))
	}

	stored, _ := tx.ACLs.Get(a.ID)
	orderList(tx, stored, s.OnServers...)
}

// uncover takes the selected objects of servers off their lists.
func uncover(tx *fsm.Tx, s fsm.Selection) {
	for _, id := range s.OnServers {
		for _, a := range slices.Collect(tx.ACLs.By("covers", id)) {
			tx.CoverOnServers(a, fsm.Without(a.OnServers, s.OnServers))
		}
	}
}

// checkListChange returns an error when the author is not on the lists of the selected objects, or when the first of
// these has changed since ifIndex. A server's denial doesn't count, because no list of the cluster ends it.
func checkListChange(tx *fsm.Tx, s fsm.Selection, ifIndex uint64) error {
	if s.Own.ID != "" {
		if err := tx.CheckAccess(s.Own); err != nil {
			return err
		}
	}
	if by := tx.AuthorUser(); by != nil {
		if a := tx.BlockingACL(by, s.Objects()...); a != nil {
			return tx.DeniedBy(by, a)
		}
	}

	if a, ok := tx.ListOf(s); ok {
		return fsm.CheckUnchanged(&a.Meta, ifIndex)
	}
	if ifIndex != 0 {
		o := firstOf(tx, s)
		return fsm.Errorf(fsm.Precondition, "%s/%s has no access list any more; read it again", o.Noun, o.Name)
	}

	return nil
}

// RemoveACL removes the access list of an object, which is then open to everybody who has
// the right through a group.
type RemoveACL struct {
	Noun    string `cbor:"noun"`
	Object  string `cbor:"object"` // id or name
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *RemoveACL) AuditObject() (noun, ref string) { return c.Noun, c.Object }

// Apply refuses an author whom the list excludes.
func (c *RemoveACL) Apply(tx *fsm.Tx) (string, error) {
	s, err := tx.Select(c.Noun, c.Object)
	if err != nil {
		return "", err
	}

	o := firstOf(tx, s)
	a, ok := tx.ListOf(s)
	if !ok && !isCovered(tx, o.ID) {
		return "", fsm.Errorf(fsm.NotFound, "%s/%s has no access list", o.Noun, o.Name)
	}
	if err := checkListChange(tx, s, c.IfIndex); err != nil {
		return "", err
	}

	id := cmp.Or(fsm.ValueOf(a).ID, o.Noun+"/"+o.ID)
	tx.Object = fsm.ObjectRef{
		Noun: fsm.ACLSchema.Name,
		ID:   id,
		Name: o.Name,
	}

	uncover(tx, s)
	fsm.Drop(tx, tx.ACLs, s.Noun+"/"+s.Own.ID)
	return id, nil
}

// isCovered reports whether any list covers a server's object. The upgrade may have given it that of a repository.
func isCovered(tx *fsm.Tx, id string) bool { return tx.ACLs.Count("covers", id) > 0 }

// removeFromACLs takes a removed user or group off all access lists, because a server may
// bring another one with the same id. A list that becomes empty stays, and lets nobody in.
func removeFromACLs(tx *fsm.Tx, id string) {
	isRemoved := func(other string) bool { return other == id }
	for _, old := range slices.Collect(tx.ACLs.All()) {
		if slices.Contains(old.UserIDs, id) || slices.Contains(old.GroupIDs, id) {
			a := *old
			a.UserIDs = slices.DeleteFunc(slices.Clone(old.UserIDs), isRemoved)
			a.GroupIDs = slices.DeleteFunc(slices.Clone(old.GroupIDs), isRemoved)
			fsm.Put(tx, tx.ACLs, &a)
		}
	}
}
