package command

import (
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

// Apply refuses an author whom the current list excludes.
func (c *PutACL) Apply(tx *fsm.Tx) (string, error) {
	o, err := tx.NamedObject(c.Noun, c.Object)
	if err != nil {
		return "", err
	}
	if err := checkACLChange(tx, o, c.IfIndex); err != nil {
		return "", err
	}

	_, exists := tx.ACL(o)
	if exists && c.IsFirst {
		return "", fsm.Errorf(fsm.Precondition, "%s/%s has got an access list; read it", o.Noun, o.Name)
	}

	a := &fsm.ACL{
		Meta:   table.Meta{ID: o.Noun + "/" + o.ID},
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

	fsm.Put(tx, tx.ACLs, a)
	orderList(tx, a)
	return a.ID, nil
}

// checkACLChange returns an error when the author is not on the object's access list, or
// when the list has changed since ifIndex.
func checkACLChange(tx *fsm.Tx, o fsm.ObjectRef, ifIndex uint64) error {
	if err := tx.CheckAccess(o); err != nil {
		return err
	}
	if a, ok := tx.ACL(o); ok {
		return fsm.CheckUnchanged(&a.Meta, ifIndex)
	}
	if ifIndex != 0 {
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
	o, err := tx.NamedObject(c.Noun, c.Object)
	if err != nil {
		return "", err
	}

	a, ok := tx.ACL(o)
	if !ok {
		return "", fsm.Errorf(fsm.NotFound, "%s/%s has no access list", o.Noun, o.Name)
	}
	if err := checkACLChange(tx, o, c.IfIndex); err != nil {
		return "", err
	}

	tx.Object = fsm.ObjectRef{
		Noun: fsm.ACLSchema.Name,
		ID:   a.ID,
		Name: o.Name,
	}

	fsm.Drop(tx, tx.ACLs, a.ID)
	return a.ID, nil
}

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
