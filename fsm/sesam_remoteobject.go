package fsm

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"slices"

	"bcm/fsm/calendar"
	"bcm/fsm/errcode"
	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// RemoteObject is an object of a SEP sesam server as it was last seen. It stays while the server
// is offline.
type RemoteObject struct {
	Meta
	Server string     `cbor:"server"` // id
	Kind   RemoteKind `cbor:"kind"`
	Observed
	Ours bool `cbor:"ours,omitempty"` // the cluster wanted it and found it as wanted; when it is no longer wanted, it is removed
	Held bool `cbor:"held,omitempty"` // the cluster has disabled it, because only the server had it
}

var remoteObjects = table.Define(table.Schema[RemoteObject]{
	Name:  "mirrors",
	Meta:  func(m *RemoteObject) *Meta { return &m.Meta },
	Label: func(m *RemoteObject) *string { return &m.Name },
	Indexes: []table.Index[RemoteObject]{
		table.ByText("server", func(m *RemoteObject) *string { return &m.Server }, nil),
		table.ByText("kind", func(m *RemoteObject) *string { return (*string)(&m.Kind) }, nil),
		table.ByEach("place", func(m *RemoteObject, emit func(string)) { emit(placeKey(m.Server, m.Kind)) }),
	},
	Texts: func(m *RemoteObject, emit func(string)) {
		emit(m.State)
		emit(m.Parent)
		emit(m.Facts.Comment)
	},
	Intern: func(m *RemoteObject, p *table.Interner) { p.Text(&m.Server, (*string)(&m.Kind), &m.State, &m.Parent) },
})

func (*RemoteObject) define() (schema table.AnySchema, commands []kind) {
	return remoteObjects, []kind{
		command[ObserveObjects]("server.objects", 1, "", "node").routine(),
	}
}

func placeKey(server string, kind RemoteKind) string { return server + "/" + string(kind) }

// RemoteObjectID returns the id of an object of a server.
func RemoteObjectID(server string, kind RemoteKind, name string) string {
	sum := sha256.Sum256([]byte(name))
	return server + "." + string(kind) + "." + hex.EncodeToString(sum[:12])
}

// RemoteObjectsOf returns the known objects of one kind on a server.
func (t *tables) RemoteObjectsOf(server string, kind RemoteKind) []*RemoteObject {
	return slices.Collect(t.RemoteObjects.By("place", placeKey(server, kind)))
}

// RemoteObjectsNamed yields the objects of one kind and name on all servers, in the order of their
// ids.
func (t *tables) RemoteObjectsNamed(kind RemoteKind, name string) iter.Seq[*RemoteObject] {
	return func(yield func(*RemoteObject) bool) {
		for m := range t.RemoteObjects.By(table.NameIndex, name) {
			if m.Kind == kind && !yield(m) {
				return
			}
		}
	}
}

// RemoteObject finds one object of a server by its name.
func (t *tables) RemoteObject(server string, kind RemoteKind, name string) (*RemoteObject, bool) {
	return t.RemoteObjects.Get(RemoteObjectID(server, kind, name))
}

// Limits on what is stored of a server.
const (
	MaxRemoteDoc     = 4 << 10 // bytes of a document; an object with a larger one is stored without it
	maxRemoteObjects = 50_000  // objects
	maxRemoteName    = 512
)

// ObserveObjects reports which objects of one kind have changed on a server. It comes from
// the node that monitors the server.
type ObserveObjects struct {
	Server  string     `cbor:"server"`
	Kind    RemoteKind `cbor:"kind"`
	Whole   bool       `cbor:"whole,omitempty"` // the server has no others, apart from those in Keep
	Objects []Observed `cbor:"objects,omitempty"`
	Gone    []string   `cbor:"gone,omitempty"` // names
	Keep    []string   `cbor:"keep,omitempty"` // names of objects that follow in later reports, when one report cannot hold all
}

func (c *ObserveObjects) apply(tx *Tx) (string, error) {
	if !slices.Contains(remote.ObjectKinds(), c.Kind) {
		return "", errcode.NotOneOf("kind", c.Kind, remote.ObjectKinds())
	}
	_, s, err := tx.monitored(c.Server)
	if err != nil {
		return "", err
	}
	here := make(map[string]bool, len(c.Objects))
	for i := range c.Objects {
		o := &c.Objects[i]
		if o.Name == "" || len(o.Name) > maxRemoteName {
			continue // it could not be shown, or found again
		}
		if len(o.Doc) > MaxRemoteDoc {
			o.Doc = nil
		}
		if slices.ContainsFunc(o.Calendar, func(r calendar.Rule) bool { return r.Check() != nil }) {
			o.Calendar = nil
		}
		here[tx.mirror(s, c.Kind, o)] = true
	}
	for _, name := range c.Gone {
		drop(tx, tx.RemoteObjects, RemoteObjectID(s.ID, c.Kind, name))
	}
	if c.Whole {
		for _, name := range c.Keep {
			here[RemoteObjectID(s.ID, c.Kind, name)] = true
		}
		for _, m := range tx.RemoteObjectsOf(s.ID, c.Kind) {
			if !here[m.ID] {
				drop(tx, tx.RemoteObjects, m.ID)
			}
		}
	}
	return s.ID, nil
}

// mirror stores an object as it was seen and returns its id. An unchanged row is left
// alone.
func (tx *Tx) mirror(s *SesamServer, kind RemoteKind, o *Observed) (id string) {
	id = RemoteObjectID(s.ID, kind, o.Name)
	m := RemoteObject{Meta: Meta{ID: id}, Server: s.ID, Kind: kind, Observed: *o}
	if old, ok := tx.RemoteObjects.Get(id); ok {
		m.Meta, m.Ours, m.Held = old.Meta, old.Ours, old.Held && !o.Facts.Enabled
		if old.ChangedBy == OriginCluster && o.Changed == old.Changed && len(old.Facts.Diff(&o.Facts)) == 0 {
			m.ChangedBy = OriginCluster // nobody has changed it since
		}
		if bytes.Equal(encode(&m), encode(old)) {
			return id
		}
	} else if tx.RemoteObjects.Count("server", s.ID) >= maxRemoteObjects {
		return id
	}
	put(tx, tx.RemoteObjects, &m)
	return id
}
