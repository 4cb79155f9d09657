package fsm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/setting"
	"bcm/fsm/table"
)

// Event is a row of the audit trail: who did what to which object, and with which result.
// The entry that made the change writes it.
type Event struct {
	Meta
	By      string `cbor:"by"`
	Action  string `cbor:"action"` // the kind of the command
	Object  Object `cbor:"object"`
	Result  Code   `cbor:"result,omitempty"` // "" for success, otherwise the code of the error
	Detail  string `cbor:"detail,omitempty"`
	Request string `cbor:"request,omitempty"`
	Chain   []byte `cbor:"chain"` // hash of this row and of the Chain of the previous one in its trail
	Trail   Trail  `cbor:"trail,omitempty" since:"2"`
}

// Object names what an event is about.
type Object struct {
	Noun string `cbor:"noun"` // the name of its table: "nodes"
	ID   string `cbor:"id"`
	Name string `cbor:"name,omitempty"`
}

// maxDetail bounds the detail of a row, in bytes.
const maxDetail = 1 << 10

var events = table.Define(table.Schema[Event]{
	Name: "events",
	Meta: func(e *Event) *Meta { return &e.Meta },
	Indexes: []table.Index[Event]{
		table.ByText("object", func(e *Event) *string { return &e.Object.ID }, nil),
		table.ByText("trail", func(e *Event) *string { return (*string)(&e.Trail) }, nil),
	},
	Texts: func(e *Event, emit func(string)) {
		emit(e.By)
		emit(e.Action)
		emit(e.Object.Name)
		emit(e.Object.ID)
		emit(e.Detail)
	},
	Intern: func(e *Event, p *table.Interner) {
		p.Text(&e.By, &e.Action, &e.Object.Noun, &e.Object.Name, (*string)(&e.Result))
	},
	Canonical: func(e *Event) *Event {
		bare := *e
		bare.Detail, bare.Chain = "", nil // the chain covers the detail
		return &bare
	},
})

func (*Event) define() (schema table.AnySchema, commands []kind) {
	return events, []kind{
		command[TransferLeadership]("cluster.transfer", 1, ClusterWrite, ""),
		command[RemoveMember]("cluster.remove", 1, ClusterWrite, ""),
		command[RestoreSnapshot]("cluster.restore", 1, "", "system"),
		command[CallServer]("server.call", 1, NodesRead, ""),
		command[RefuseLogins]("login.refuse", 1, "", "system"),
	}
}

// record writes the audit rows of an entry. Their ids have the order of the entries.
func (tx *Tx) record(e Entry, refused *Error) {
	row := &Event{
		Meta:    Meta{ID: fmt.Sprintf("%016x-%05x", tx.Index, tx.seq), CreatedAt: tx.At, UpdatedAt: tx.At, Index: tx.Index},
		By:      e.By,
		Action:  e.Kind,
		Object:  tx.object,
		Detail:  tx.detail,
		Request: e.ID,
	}
	if refused != nil {
		row.Result, row.Detail = refused.Code, refused.Message
	}
	tx.write(row)
	for i, n := range tx.notes {
		more := *row
		more.ID, more.Object, more.Detail = fmt.Sprintf("%s-%05x", row.ID, i), n.object, n.detail
		tx.write(&more)
	}
}

// recordGranted writes the audit row of a change that the entry made in the name of another
// user.
func (tx *Tx) recordGranted() {
	tx.granted.Meta = Meta{ID: fmt.Sprintf("%016x-%05x-granted", tx.Index, tx.seq), CreatedAt: tx.At, UpdatedAt: tx.At, Index: tx.Index}
	tx.write(tx.granted)
}

// write appends a row to the audit trail and drops the oldest rows beyond its limits.
func (tx *Tx) write(row *Event) {
	row.Detail = check.Truncate(row.Detail, maxDetail)
	newest := tx.Events.Last()
	last := newest
	if tx.Version() >= trailsSince {
		row.Trail = trailOf(row.By)
		last = tx.lastEvent(row.Trail)
	}
	var before []byte
	if last != nil {
		before = last.Chain
	}
	row.Chain = row.chain(before)
	tx.Events.Set(row)
	if tx.Version() >= trailsSince {
		tx.trimEvents(newest)
		return
	}
	for tx.Events.Len() > KeepEvents {
		tx.Events.Delete(tx.Events.First().ID)
	}
}

// chain returns the hash that links the row to the previous one.
func (e *Event) chain(before []byte) []byte {
	bare := *e
	bare.Chain = nil
	sum := sha256.Sum256(append(append([]byte(nil), before...), encode(bare)...))
	return sum[:]
}

// VerifyChain checks that no row of the audit trail was changed, inserted or removed. It
// returns the number of rows that it checked, and the id of the first one that does not
// match. The oldest row of each [Trail] is trusted.
func (v *View) VerifyChain() (rows int, broken string) {
	before := make(map[Trail][]byte)
	for e := range v.Events.All() {
		if last := before[e.Trail]; last != nil && !bytes.Equal(e.chain(last), e.Chain) {
			return rows, e.ID
		}
		before[e.Trail] = e.Chain
		rows++
	}
	return rows, ""
}

// Trail is a part of the audit trail. Each part has its own chain of hashes and its own
// limit, so that the routine work of the grid does not displace the actions of people.
type Trail string

// The parts of the audit trail.
const (
	MixedTrail  Trail = ""       // rows from before version 2, in one chain for all authors
	PeopleTrail Trail = "people" // what users did, and what administrators did at a manager
	GridTrail   Trail = "grid"   // what nodes and plans did
)

// trailsSince is the version from which on the audit trail has parts.
const trailsSince = 2

// trailOf returns the part for the actions of an author.
func trailOf(by string) Trail {
	if class, _ := splitBy(by); class == "node" || class == "plan" {
		return GridTrail
	}
	return PeopleTrail
}

// Bounds on the audit trail.
const (
	// KeepEvents is how many rows of nodes and plans are kept; the oldest are dropped
	// first.
	KeepEvents = 100_000
	// KeepActions is how many rows of people are kept at most, even if the settings would
	// keep them longer.
	KeepActions = 250_000

	trimEvery = 16 // entries of the log
)

// AuditRule returns how long the audit trail is kept.
func (t *tables) AuditRule() setting.AuditRule {
	r := setting.AuditRule{Keep: 400 * setting.Day}
	t.readSetting(AuditSetting, &r)
	return r
}

// lastEvent returns the newest row of a part of the audit trail, nil when there is none.
func (t *tables) lastEvent(trail Trail) (last *Event) {
	for _, e := range t.Events.Walk("trail", true, &table.Position{Key: string(trail), ID: table.LastID}) {
		if e.Trail == trail {
			last = e
		}
		break
	}
	return last
}

func (t *tables) firstEvent(trail Trail) *Event {
	for e := range t.Events.By("trail", string(trail)) {
		return e
	}
	return nil
}

func (t *tables) countEvents(trail Trail) int { return t.Events.Count("trail", string(trail)) }

// trimEvents drops the rows of the audit trail that are beyond its limits. It does so only
// once for several entries.
func (tx *Tx) trimEvents(before *Event) {
	if before == nil || before.Index/trimEvery == tx.Index/trimEvery {
		return
	}
	people, grid, mixed := tx.countEvents(PeopleTrail), tx.countEvents(GridTrail), tx.countEvents(MixedTrail)
	expired := tx.At.Add(-tx.AuditRule().Keep)
	// The rows of the mixed part share one chain, so only the oldest one can be dropped. A
	// row of a node may have to wait for an older one of a person.
	for e := tx.firstEvent(MixedTrail); e != nil; e = tx.firstEvent(MixedTrail) {
		if trailOf(e.By) == GridTrail && mixed+grid <= KeepEvents ||
			trailOf(e.By) == PeopleTrail && e.CreatedAt > expired && mixed+people <= KeepActions {
			break
		}
		tx.Events.Delete(e.ID)
		mixed--
	}
	for ; grid > KeepEvents; grid-- {
		tx.Events.Delete(tx.firstEvent(GridTrail).ID)
	}
	for e := tx.firstEvent(PeopleTrail); e != nil && (people > KeepActions || e.CreatedAt <= expired); e = tx.firstEvent(PeopleTrail) {
		tx.Events.Delete(e.ID)
		people--
	}
}

// Reach says how far back a part of the audit trail goes.
type Reach struct {
	Since Time   // time of the oldest row; 0 when there is none
	Index uint64 // all rows after this index exist; 0 means all that were ever written
	Full  bool   // it has as many rows as it may have, which shortens it
}

// Reach returns how far back the audit trail goes for the actions of people, and for those
// of nodes and plans.
func (v *View) Reach() (people, grid Reach) {
	if v.Version() < trailsSince {
		all := v.reachOf(v.firstEvent(MixedTrail), v.Events.Len() >= KeepEvents)
		return all, all
	}
	mixed, first := v.countEvents(MixedTrail), v.firstEvent(MixedTrail)
	for _, part := range []struct {
		trail Trail
		most  int
		reach *Reach
	}{{PeopleTrail, KeepActions, &people}, {GridTrail, KeepEvents, &grid}} {
		n, oldest := v.countEvents(part.trail), first
		if oldest == nil || n >= part.most { // rows between the mixed part and this one have been dropped
			oldest = v.firstEvent(part.trail)
		}
		*part.reach = v.reachOf(oldest, n+mixed >= part.most)
		if oldest != nil && part.trail == PeopleTrail && v.At.Sub(oldest.CreatedAt) >= v.AuditRule().Keep-setting.Day {
			part.reach.Index = oldest.Index // older rows may have been dropped because of their age
		}
	}
	return people, grid
}

func (v *View) reachOf(oldest *Event, full bool) (r Reach) {
	if oldest == nil {
		return r
	}
	if r.Since, r.Full = oldest.CreatedAt, full; full {
		r.Index = oldest.Index
	}
	return r
}

// auditNamer is a command whose audit row names another object than the one with the
// command's id.
type auditNamer interface {
	auditObject() (noun, ref string)
}

// refusedObject returns what a refused command was about, as far as the command itself says
// so. It may have been refused before anything was looked up.
func (tx *Tx) refusedObject(k kind, cmd Command) Object {
	if c, ok := cmd.(*CreateApproval); ok {
		if held, err := (Entry{Kind: c.Kind, Body: c.Body}).Command(); err == nil {
			return tx.refusedObject(kindNamed[c.Kind], held)
		}
	}
	if c, ok := cmd.(auditNamer); ok {
		noun, ref := c.auditObject()
		return tx.lookUp(noun, ref, ref)
	}
	fields := reflect.Indirect(reflect.ValueOf(cmd))
	text := func(name string) string {
		if f := fields.FieldByName(name); f.Kind() == reflect.String {
			return f.String()
		}
		return ""
	}
	return tx.lookUp(nounOfKind(k.name), text("ID"), text("Name"))
}

// nounOfKind returns the table whose rows a kind of command changes: users for
// "user.create".
func nounOfKind(name string) string {
	switch noun, _, _ := strings.Cut(name, "."); noun {
	case "server":
		return nodes.Name
	case "session":
		return tokens.Name
	case "repository":
		return repositories.Name
	default:
		return noun + "s"
	}
}

// lookUp finds an object by its id or its name. An object that does not exist only gets the
// name, because its id would lead nowhere.
func (tx *Tx) lookUp(noun, id, name string) Object {
	if t := tx.named(noun); t != nil {
		for _, ref := range []string{id, name} {
			if o, ok := objectIn(t, ref); ok {
				return o
			}
		}
		if name != "" {
			return Object{Noun: noun, Name: check.Truncate(name, check.MaxName)}
		}
		if id != "" {
			return Object{Noun: noun, ID: check.Truncate(id, check.MaxName)}
		}
	}
	return Object{}
}

// objectIn returns the row of a table with that id or name.
func objectIn(t table.Any, ref string) (Object, bool) {
	id, name, ok := t.Lookup(ref)
	return Object{Noun: t.Name(), ID: id, Name: name}, ok
}
