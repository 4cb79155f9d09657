package command

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// ResolveConflict resolves a conflict. It changes the object in the cluster to what one
// origin has, and all managed servers follow.
type ResolveConflict struct {
	Kind   fsm.RemoteKind `cbor:"kind"`
	Name   string         `cbor:"name"`
	Winner string         `cbor:"take"`            // id or name of a server, or [fsm.OriginCluster]
	Index  uint64         `cbor:"index,omitempty"` // of the conflict as the user saw it; 0 accepts any
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *ResolveConflict) AuditObject() (noun, ref string) { return c.Kind.Noun(), c.Name }

// Apply implements [fsm.Command].
func (c *ResolveConflict) Apply(tx *fsm.Tx) (string, error) {
	if err := checkResolver(tx, c.Kind); err != nil {
		return "", err
	}

	conflict := sesamsync.SyncConflict(tx.Tables, c.Kind, c.Name)
	if conflict == nil {
		return "", c.acceptAsItIs(tx)
	}

	if c.Index != 0 && c.Index != conflict.Index {
		return "", fsm.Errorf(fsm.Precondition,
			"the conflict about %s %q has changed: it is at index %d, not %d; read it again",
			c.Kind, c.Name, conflict.Index, c.Index)
	}

	origin := c.Winner
	n, ok := tx.Nodes.Find(origin)
	if ok && origin != fsm.OriginCluster {
		origin = n.ID
	}

	i := slices.IndexFunc(conflict.Sides, func(s fsm.ConflictSide) bool { return s.Origin == origin })
	if i < 0 {
		return "", fsm.InvalidField("take", "%q is not a side of the conflict about %s %q; choose one of %s",
			c.Winner, c.Kind, c.Name, strings.Join(originNames(tx.Tables, conflict), ", "))
	}

	_, _, tx.Object = sesamsync.WantedObject(tx.Tables, c.Kind, c.Name)
	take := takeSideByName
	if hasPairings(tx) {
		take = takeSide
	}
	if err := take(tx, conflict, &conflict.Sides[i]); err != nil {
		return "", err
	}

	recordResolution(tx, conflict, origin)
	_, _, tx.Object = sesamsync.WantedObject(tx.Tables, c.Kind, c.Name)
	if tx.Object.ID == "" {
		tx.Object = fsm.ObjectRef{
			Noun: fsm.ResolutionSchema.Name,
			ID:   fsm.ResolutionID(c.Kind, c.Name),
			Name: c.Name,
		}
	}

	tx.Detail = fmt.Sprintf("%s %s: as %s has it (%s)",
		c.Kind, c.Name, tx.NodeName(origin), strings.Join(conflict.Fields, ", "))
	return fsm.ResolutionID(c.Kind, c.Name), nil
}

// acceptAsItIs handles an object without a conflict. The upgrade to pairings may have left doubts about it.
func (c *ResolveConflict) acceptAsItIs(tx *fsm.Tx) error {
	had, err := acceptDoubts(tx, c.Kind, c.Name)
	if !had || c.Winner != fsm.OriginCluster {
		return fsm.Errorf(fsm.NotFound,
			"there is no conflict about %s %q: all sides agree, or it has been resolved",
			c.Kind, c.Name)
	}

	_, _, tx.Object = sesamsync.WantedObject(tx.Tables, c.Kind, c.Name)
	tx.Detail = fmt.Sprintf("%s %s: accepted as it is", c.Kind, c.Name)
	return err
}

// checkResolver returns an error when the author may not change objects of the kind.
func checkResolver(tx *fsm.Tx, kind fsm.RemoteKind) error {
	if !kind.IsSynced() {
		var all []fsm.RemoteKind
		for _, k := range fsm.SyncedKinds {
			all = append(all, k.Kind)
		}
		return fsm.NotOneOf("kind", kind, all)
	}

	by := tx.AuthorUser()
	if by != nil && kind != fsm.ServerUser && kind != fsm.ServerCredential {
		return tx.Access(by).Need(fsm.GroupsWrite, string(kind))
	}

	return nil
}

func originNames(t *fsm.Tables, c *fsm.SyncConflict) (names []string) {
	for _, s := range c.Sides {
		names = append(names, t.NodeName(s.Origin))
	}
	return names
}

// recordResolution records the decision, and lets managed servers with drift in the object
// follow it.
func recordResolution(tx *fsm.Tx, c *fsm.SyncConflict, origin string) {
	for _, side := range c.Sides {
		old, ok := tx.Servers.Get(side.Origin)
		if ok && side.HasDrifted {
			compareAgain(tx, old, c.Kind, c.Name)
		}
	}

	fsm.Put(tx, tx.Resolutions, &fsm.Resolution{
		ID:     fsm.ResolutionID(c.Kind, c.Name),
		Kind:   c.Kind,
		Name:   c.Name,
		Winner: origin,
		Sum:    c.Checksum(),
	})
}

func adoptCredential(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	old, ok := tx.Credentials.Named(m.Name)
	if !ok || m.Facts.Directory == nil {
		return fsm.Errorf(fsm.Conflict,
			"the cluster has no credential %q, and %s does not reveal its secret; create it in the cluster",
			m.Name, from)
	}

	if err := checkDirectoryRights(tx); err != nil {
		return err
	}

	c := *old
	c.Enabled = m.Facts.Enabled
	c.Directory = *m.Facts.Directory
	if err := checkCredential(tx, &c, old.Servers); err != nil {
		return err
	}

	fsm.Put(tx, tx.Credentials, &c)
	return nil
}

func lacksObject(server string, c *fsm.SyncConflict) error {
	return fsm.Errorf(fsm.Conflict, "%s has no %s %q; to remove it everywhere, remove it from the cluster",
		server, c.Kind, c.Name)
}
