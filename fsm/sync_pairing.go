package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// Pairing ties an object of a SEP sesam server to one of the cluster. Only a creation, an import or a person makes
// one. It outlives both objects, because a server may be put back to an older image.
//
// The manual, the flags and the API call it a linked account, and its table is named "links".
type Pairing struct {
	table.Meta            // see [NewPairing] and [NewOwnPairing]
	Server     string     `cbor:"server"` // id
	Kind       RemoteKind `cbor:"kind"`
	// Object is the id of a user, group or credential, or the name of an external group or access list.
	// Without it, the pairing marks an object as the server's own, which the cluster leaves alone.
	Object string `cbor:"object,omitempty"`

	Seen        Identity `cbor:"seen,omitzero"`
	Awaited     Identity `cbor:"awaited,omitzero"`       // from an order to create or rename it
	Made        bool     `cbor:"made,omitempty"`         // by the cluster
	Gone        []byte   `cbor:"gone,omitempty"`         // a digest of its last state, while the server doesn't list it
	WasDisabled bool     `cbor:"was_disabled,omitempty"` // in that state

	// Former has the objects that it has pointed to. The pairing of a client, task or schedule has nothing else.
	Former []Trace `cbor:"former,omitempty" since:"16"`

	// People's decisions:
	Local   bool     `cbor:"local,omitempty"`   // the server keeps its own object, and doesn't get the cluster's
	Removed bool     `cbor:"removed,omitempty"` // from the cluster; an object that is merely absent is disabled
	Ordered []string `cbor:"ordered,omitempty"` // the facts that were set, until the server has them
	Waiting bool     `cbor:"waiting,omitempty"` // since a take-over, other differences wait for a decision

	// Of an account:
	OldPassword bool `cbor:"old_password,omitempty"` // it must be replaced before anything else changes
	Edited      bool `cbor:"edited,omitempty"`       // on the server, perhaps with a new password
	Unended     bool `cbor:"unended,omitempty"`      // it should have ended while users could not be read

	OwnPassword bool   `cbor:"own_password,omitempty" since:"16"` // from before the pairing
	BeforeEdit  *Facts `cbor:"before_edit,omitempty"  since:"16"` // until the cluster has dealt with the edit

	// AwaitedRead is the index at which a person has disabled an account that seemed disabled already. The order
	// lasts until a later read; see [SesamServer.WantedRead].
	AwaitedRead uint64 `cbor:"awaited_read,omitempty" since:"17"`

	// Groupless says that the cluster has disabled it only because it would have no group. The next group enables it.
	Groupless     bool `cbor:"groupless,omitempty"      since:"17"`
	DoubtDisabled bool `cbor:"doubt_disabled,omitempty" since:"17"` // the upgrade did, and nobody has seen that yet

	// Of a group. Without OwnRoles, they follow from the group's rights.
	OwnRoles bool     `cbor:"own_roles,omitempty"`
	Roles    []string `cbor:"roles,omitempty"`

	// Kept has what the server's object may keep, but never gets from the cluster: an account's groups without a
	// pairing, or the entries of a list. Written has the cluster's entries. Both use the server's ids.
	Kept    []string `cbor:"kept,omitempty"`
	Written []string `cbor:"written,omitempty"`

	// Of a pairing that the upgrade has made from an equal name:
	RolesUnread   bool `cbor:"roles_unread,omitempty"`   // the group keeps the roles that are read next
	DoubtPassword bool `cbor:"doubt_password,omitempty"` // another person may know the account's password
	DoubtRights   bool `cbor:"doubt_rights,omitempty"`   // an import may have given rights in the grid
}

// Identity identifies an object of a server. It needs both parts, because servers reuse ids, and people names.
type Identity struct {
	Remote string `cbor:"remote,omitempty"`
	Name   string `cbor:"name,omitempty"`
}

// Identity returns the object's id and name on its server.
func (o *Observed) Identity() Identity { return Identity{o.Remote, o.Name} }

// PairingSchema describes the table and its indexes.
var PairingSchema = table.Define(table.Schema[Pairing]{
	Name:  "links",
	Since: 15,
	Meta:  func(l *Pairing) *table.Meta { return &l.Meta },
	Indexes: []table.Index[Pairing]{
		table.ByText("server", func(l *Pairing) *string { return &l.Server }, nil),
		table.ByEach("object", func(l *Pairing, emit func(string)) { emit(string(l.Kind) + "/" + l.Object) }),
		table.ByEach("seen", func(l *Pairing, emit func(string)) { emit(pairingID(l.Server, l.Kind, l.Seen.Name)) }),
		table.ByText("doubted", func(l *Pairing) *string { return &l.Server }, func(l *Pairing) bool {
			return l.DoubtPassword || l.DoubtRights || l.DoubtDisabled
		}),
	},
	Intern: func(l *Pairing, p *table.Interner) { p.Text(&l.Server, (*string)(&l.Kind), &l.Object) },
})

// NewTable returns an empty table for these rows.
func (*Pairing) NewTable() table.Any { return table.New(PairingSchema) }

func pairingID(server string, kind RemoteKind, key string) string {
	return server + "/" + string(kind) + "/" + key
}

// NewPairing returns a pairing of the cluster's object that points to nothing yet.
func NewPairing(server string, kind RemoteKind, object string) Pairing {
	return Pairing{
		ID:     pairingID(server, kind, object),
		Server: server,
		Kind:   kind,
		Object: object,
	}
}

// NewOwnPairing returns the pairing that marks an object as its server's own.
func NewOwnPairing(m *RemoteObject) Pairing {
	l := NewPairing(m.Server, m.Kind, "")
	l.ID, l.Seen = m.ID, m.Identity()
	return l
}

// PointsTo reports whether m is the paired object. A list is known by the object that it guards.
func (l *Pairing) PointsTo(m *RemoteObject) bool {
	return l.Seen.Name == m.Name && (l.Seen.Remote == m.Remote || l.Kind == ServerACL)
}

// NoDrift in [Pairing.Ordered] makes the cluster end a difference under every drift policy. It frees no held step.
const NoDrift = "no-drift"

// IsOrdered reports whether a person has set a fact that the server may not have yet.
func (l *Pairing) IsOrdered(fact string) bool { return slices.Contains(l.Ordered, fact) }

// PairingOn returns a copy of the pairing of the cluster's object on a server, or a new one.
func (t *Tables) PairingOn(server string, kind RemoteKind, object string) Pairing {
	if l, ok := t.Pairings.Get(pairingID(server, kind, object)); ok {
		return *l
	}
	return NewPairing(server, kind, object)
}

// PairingsOf returns the pairings of the cluster's object on all servers.
func (t *Tables) PairingsOf(kind RemoteKind, object string) []*Pairing {
	return slices.Collect(t.Pairings.By("object", string(kind)+"/"+object))
}

// PairingTo returns the pairing from an object of the cluster to that of a server.
func (t *Tables) PairingTo(m *RemoteObject) (*Pairing, bool) {
	for l := range t.Pairings.By("seen", pairingID(m.Server, m.Kind, m.Name)) {
		if l.Object != "" && l.PointsTo(m) {
			return l, true
		}
	}

	return nil, false
}

// OwnPairing returns the pairing that marks an object as its server's own.
func (t *Tables) OwnPairing(m *RemoteObject) (*Pairing, bool) {
	l, ok := t.Pairings.Get(m.ID)
	if !ok || !l.PointsTo(m) {
		return nil, false
	}
	return l, true
}

// Paired returns the server's object of a pairing, if the server lists it.
func (t *Tables) Paired(l *Pairing) (*RemoteObject, bool) {
	m, ok := t.RemoteObject(l.Server, l.Kind, l.Seen.Name)
	if !ok || !l.PointsTo(m) {
		return nil, false
	}
	return m, true
}
