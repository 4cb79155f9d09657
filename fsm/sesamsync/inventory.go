package sesamsync

import (
	"encoding/binary"
	"strconv"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// inventory has a server's synchronised objects and pairings, indexed for one comparison.
type inventory struct {
	*fsm.Tables
	server *fsm.SesamServer

	rows     map[fsm.RemoteKind][]*fsm.RemoteObject
	pairings map[fsm.RemoteKind][]*fsm.Pairing // of the cluster's objects
	named    map[key]*fsm.RemoteObject
	alike    map[key]*fsm.RemoteObject // by the folded name
	usedIDs  map[key]bool
	isPaired map[*fsm.RemoteObject]bool

	listed, denied map[string]bool // the subjects of all entries, and those of denials
}

type key struct {
	kind fsm.RemoteKind
	text string
}

func newInventory(t *fsm.Tables, s *fsm.SesamServer) *inventory {
	size := t.Pairings.Count("server", s.ID) // most objects have a pairing
	in := &inventory{
		Tables:   t,
		server:   s,
		rows:     make(map[fsm.RemoteKind][]*fsm.RemoteObject),
		pairings: make(map[fsm.RemoteKind][]*fsm.Pairing),
		named:    make(map[key]*fsm.RemoteObject, size),
		alike:    make(map[key]*fsm.RemoteObject, size),
		usedIDs:  make(map[key]bool, size),
		isPaired: make(map[*fsm.RemoteObject]bool, size),
		listed:   make(map[string]bool),
		denied:   make(map[string]bool),
	}

	for _, k := range fsm.SyncedKinds {
		in.rows[k.Kind] = RemoteObjectsOf(t, s.ID, k.Kind)
		for _, m := range in.rows[k.Kind] {
			in.add(m)
		}
	}

	for l := range t.Pairings.By("server", s.ID) {
		if l.Object != "" {
			in.pairings[l.Kind] = append(in.pairings[l.Kind], l)
			in.isPaired[in.rowOf(l)] = true
		}
	}

	return in
}

func (in *inventory) add(m *fsm.RemoteObject) {
	in.named[key{m.Kind, m.Name}] = m
	in.alike[key{m.Kind, fsm.FoldName(m.Name)}] = m
	in.usedIDs[key{m.Kind, m.Remote}] = true

	for _, right := range m.Facts.Rights {
		entry := fsm.ListEntry(right)
		in.listed[entry.Subject()] = true
		if entry.Denies() {
			in.denied[entry.Subject()] = true
		}
	}
}

// rowOf returns the server's object of a pairing, or nil.
func (in *inventory) rowOf(l *fsm.Pairing) *fsm.RemoteObject {
	m := in.named[key{l.Kind, l.Seen.Name}]
	if m == nil || !l.PointsTo(m) {
		return nil
	}
	return m
}

// unpaired returns the objects that are neither paired nor protected.
func (in *inventory) unpaired(kind fsm.RemoteKind) (all []*fsm.RemoteObject) {
	for _, m := range in.rows[kind] {
		if !in.isPaired[m] && !in.server.IsProtected(kind, m.Name) {
			all = append(all, m)
		}
	}

	return all
}

// mayBeListed reports whether a list names a group, or might.
func (in *inventory) mayBeListed(group string) bool {
	return in.listed[fsm.Subject(fsm.ServerGroup, group)] || in.listed[fsm.UnreadableList] ||
		!in.server.CanSync(fsm.ServerACL)
}

func (in *inventory) isDeniedGroup(name string) bool {
	return in.denied[fsm.Subject(fsm.ServerGroup, name)]
}

// deniesID reports whether a denial names an id, whoever has it now.
func (in *inventory) deniesID(kind fsm.RemoteKind, id string) bool {
	for subject := range in.denied {
		if EntryKey(in.Tables, in.server.ID, subject) == fsm.Subject(kind, "#"+id) {
			return true
		}
	}

	return false
}

// The ids that the cluster chooses lie far from those that a server counts up.
const (
	firstChosenID = 100_000
	chosenIDs     = 900_000_000
)

// ChooseID returns the id for a new object. By it, the cluster recognises the object if the answer gets lost.
// The server's own choice could also be the id of a deleted object that lists still name.
func ChooseID(purpose string, isUsed func(id string) bool) string {
	for digest := table.Digest([]byte(purpose)); ; digest = table.Digest(digest) {
		if id := strconv.FormatUint(firstChosenID+binary.BigEndian.Uint64(digest)%chosenIDs, 10); !isUsed(id) {
			return id
		}
	}
}

func (in *inventory) chooseID(l *fsm.Pairing) string {
	id := ChooseID(l.ID, func(id string) bool { return in.usedIDs[key{l.Kind, id}] })
	in.usedIDs[key{l.Kind, id}] = true

	return id
}

// EntryKey returns an entry of a list with the id of its subject in place of the name, which may change.
func EntryKey(t *fsm.Tables, server, right string) string {
	entry := fsm.ListEntry(right)
	kind, name := entry.Target()
	m, ok := t.RemoteObject(server, kind, name)
	if !ok {
		return right
	}

	return fsm.Subject(kind, "#"+m.Remote) + strings.TrimPrefix(right, entry.Subject())
}
