package sesamcmd

import (
	"bytes"
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/calendar"
	"bcm/fsm/errcode"
	"bcm/fsm/remote"
	"bcm/fsm/sesamstate"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

var remoteObjectCommands = []fsm.CommandKind{
	fsm.DefineCommand[ObserveObjects]("server.objects", 1, "", "node").WithoutAudit(),
}

// ObserveObjects reports which objects of one kind have changed on a server. It comes from
// the node that monitors the server.
type ObserveObjects struct {
	Server   string         `cbor:"server"`
	Kind     fsm.RemoteKind `cbor:"kind"`
	Complete bool           `cbor:"whole,omitempty"` // Objects and Keep list all objects of the kind
	Objects  []fsm.Observed `cbor:"objects,omitempty"`
	Gone     []string       `cbor:"gone,omitempty"` // names
	// names of objects that follow in later reports, when one report cannot hold all
	Keep []string `cbor:"keep,omitempty"`
}

// Apply skips objects with unusable names, and new objects beyond the limit of a server.
func (c *ObserveObjects) Apply(tx *fsm.Tx) (string, error) {
	if !slices.Contains(remote.ObjectKinds(), c.Kind) {
		return "", errcode.NotOneOf("kind", c.Kind, remote.ObjectKinds())
	}

	_, s, err := findMonitoredServer(tx, c.Server)
	if err != nil {
		return "", err
	}

	present := make(map[string]bool, len(c.Objects))
	for i := range c.Objects {
		o := &c.Objects[i]
		if o.Name == "" || len(o.Name) > access.MaxRemoteName {
			continue // the object could not be shown, or found again
		}
		if len(o.Doc) > access.MaxRemoteDoc {
			o.Doc = nil
		}
		if slices.ContainsFunc(o.Calendar, func(r calendar.Rule) bool { return r.Check() != nil }) {
			o.Calendar = nil
		}

		present[storeObserved(tx, s, c.Kind, o)] = true
	}

	for _, name := range c.Gone {
		if m, ok := tx.RemoteObject(s.ID, c.Kind, name); ok {
			dropObserved(tx, s, m)
		}
	}

	if c.Complete {
		for _, name := range c.Keep {
			present[sesamstate.RemoteObjectID(s.ID, c.Kind, name)] = true
		}

		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, c.Kind) {
			if !present[m.ID] {
				dropObserved(tx, s, m)
			}
		}
	}

	return s.ID, nil
}

func dropObserved(tx *fsm.Tx, s *sesamstate.SesamServer, m *sesamstate.RemoteObject) {
	fsm.Drop(tx, tx.RemoteObjects, m.ID)
	noticePasswordLoss(tx, s, m, nil)
}

// storeObserved stores an object as it was seen and returns its id. An unchanged row is left
// alone.
func storeObserved(tx *fsm.Tx, s *sesamstate.SesamServer, kind fsm.RemoteKind, o *fsm.Observed) (id string) {
	id = sesamstate.RemoteObjectID(s.ID, kind, o.Name)
	m := sesamstate.RemoteObject{
		Meta:     fsm.Meta{ID: id},
		Server:   s.ID,
		Kind:     kind,
		Observed: *o,
	}

	if old, ok := tx.RemoteObjects.Get(id); ok {
		m.Meta = old.Meta
		m.Managed = old.Managed
		m.DisabledByCluster = old.DisabledByCluster && !o.Facts.Enabled
		if old.ChangedBy == access.OriginCluster && o.Changed == old.Changed && len(old.Facts.Diff(&o.Facts)) == 0 {
			m.ChangedBy = access.OriginCluster // nobody has changed it since
		}
		if bytes.Equal(table.MustEncode(&m), table.MustEncode(old)) {
			return id
		}

		noticePasswordLoss(tx, s, old, o)
	} else if tx.RemoteObjects.Count("server", s.ID) >= access.MaxRemoteObjects {
		return id
	}

	fsm.Put(tx, tx.RemoteObjects, &m)
	return id
}
