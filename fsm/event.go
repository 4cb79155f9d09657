package fsm

import (
	"crypto/sha256"
	"strings"

	"bcm/fsm/table"
)

// Event is a row of the audit trail: who did what to which object, and with which result.
// The entry that made the change writes it.
type Event struct {
	table.Meta
	By      string    `cbor:"by"`
	Action  string    `cbor:"action"` // the kind of the command
	Object  ObjectRef `cbor:"object"`
	Result  Code      `cbor:"result,omitempty"` // "" for success, otherwise the code of the error
	Detail  string    `cbor:"detail,omitempty"`
	Request string    `cbor:"request,omitempty"`
	Chain   []byte    `cbor:"chain"` // hash of this row and of the Chain of the previous one in its trail
	Trail   Trail     `cbor:"trail,omitempty" since:"2"`

	Mentions []ObjectRef `cbor:"mentions,omitempty" since:"9"` // read it with [Event.Mentioned]
	Cleanup  Status      `cbor:"cleanup,omitempty" since:"9"`  // read it with [Event.CleanupStatus]

	Caller Caller `cbor:"caller,omitzero" since:"16"`
}

// Outcome returns the code of the error, or "". Recording refused logins succeeds, but people mean the logins.
func (e *Event) Outcome() Code {
	if e.Action == RefusedLoginAction && e.Result == "" {
		return Unauthorized
	}
	return e.Result
}

// Mentioned returns the objects that the row's texts may name, apart from its own object.
func (e *Event) Mentioned() []ObjectRef {
	if len(e.Mentions) > 0 {
		return e.Mentions
	}
	return parseEventMentions(e)
}

// IsEnrolment reports whether the row records that the agent of a client has joined.
func (e *Event) IsEnrolment() bool {
	return e.Action == "node.join" && (len(e.Mentions) > 0 || parseAgentJoin(e.Detail))
}

// CleanupStatus returns how the command after a backup has ended, for the row that reports it.
func (e *Event) CleanupStatus() Status {
	if e.Cleanup != "" {
		return e.Cleanup
	}
	return parseCleanup(e.Detail)
}

// AnyOf returns the mention of unknown objects of a table. It hides a row from everybody whom any
// access list excludes.
func AnyOf(noun string) []ObjectRef { return []ObjectRef{{Noun: noun}} }

// MaxEventDetail bounds the detail of a row, in bytes.
const MaxEventDetail = 1 << 10

// EventSchema describes the table and its indexes.
var EventSchema = table.Define(table.Schema[Event]{
	Name: "events",
	Meta: func(e *Event) *table.Meta { return &e.Meta },
	Indexes: []table.Index[Event]{
		table.ByText("object", func(e *Event) *string { return &e.Object.ID }, nil),
		table.ByText("trail", func(e *Event) *string { return (*string)(&e.Trail) }, nil),
		table.ByNumber("side", func(e *Event) *table.Time { return &e.CreatedAt }, func(e *Event) bool {
			return e.Trail.IsSide()
		}),
	},
	IDs: func(e *Event, emit func(string)) {
		emit(e.Object.ID)
		emit(e.Caller.Token)
	},
	Texts: func(e *Event, emit func(string)) {
		emit(e.By)
		emit(e.Action)
		emit(e.Object.Name)
		emit(e.Detail)
		emit(e.Caller.Address)
	},
	Intern: func(e *Event, p *table.Interner) {
		p.Text(&e.By, &e.Action, &e.Object.Noun, &e.Object.Name, (*string)(&e.Result))
		p.Text(&e.Caller.Token, &e.Caller.Creator, &e.Caller.Address)
	},
	Canonical: func(e *Event) *Event {
		bare := *e
		bare.Detail, bare.Chain = "", nil // the chain covers the detail
		return &bare
	},
})

// NewTable returns an empty table for these rows.
func (*Event) NewTable() table.Any { return table.New(EventSchema) }

// ChainHash returns the hash that chains the row to the previous one.
func (e *Event) ChainHash(before []byte) []byte {
	bare := *e
	bare.Chain = nil
	sum := sha256.Sum256(append(append([]byte(nil), before...), table.MustEncode(bare)...))
	return sum[:]
}

// Trail is a part of the audit trail. Each part has its own chain of hashes and its own
// limit, so that the routine work of the grid does not displace the actions of people.
type Trail string

// The parts of the audit trail.
const (
	MixedTrail    Trail = ""          // rows from before version 2, in one chain for all authors
	PeopleTrail   Trail = "people"    // what users did, and what administrators did at a manager
	GridTrail     Trail = "grid"      // what nodes and plans did
	DownloadTrail Trail = "downloads" // since version 14; a program may read any number of files
	RoutineTrail  Trail = "routine"   // since version 15; see backup_routine.go
)

// SideTrail returns a small part of the audit trail, for the refusals of one author or the rows of one restored
// state. They exist since version 16.
func SideTrail(of string) Trail { return Trail("side/" + of) }

// IsSide reports whether the part is a [SideTrail].
func (t Trail) IsSide() bool { return strings.HasPrefix(string(t), "side/") }

// IsAboutPerson reports whether the row is about what a person has done or tried, rather than the grid by itself.
func (e *Event) IsAboutPerson() bool {
	if e.Trail == MixedTrail {
		return trailOf(e.By) == PeopleTrail
	}
	return e.Trail != GridTrail && e.Trail != RoutineTrail
}

// The actions of rows that are treated specially, or that no command of the same name writes.
const (
	DownloadAction     = "backup.download"
	BrowseAction       = "backup.browse"
	SearchAction       = "backup.search"
	SaveSnapshotAction = "snapshot.save"
	ReadGossipAction   = "gossip.read"
	RefusalAction      = "request.refuse" // by the API, before there was a command
	LoginAction        = "session.create"
	RefusedLoginAction = "login.refuse"
	GiveUpAction       = "storage.give-up"
)

// ReadsBackups reports whether an action belongs to [DownloadTrail].
func ReadsBackups(action string) bool {
	return action == DownloadAction || action == BrowseAction || action == SearchAction
}

// Bounds on the audit trail.
const (
	// MaxGridEvents is how many rows of nodes and plans are kept; the oldest are dropped
	// first.
	MaxGridEvents = 100_000
	// MaxRoutineEvents is the same for the rows of routine runs.
	MaxRoutineEvents = 20_000
	// MaxUserEvents is how many rows of people are kept at most, even if the settings would
	// keep them longer.
	MaxUserEvents = 250_000
	// MaxRefusals is how many refusals of each author are kept.
	MaxRefusals = 5000

	TrimTrailEvery = 16 // old rows are dropped once in so many entries of the log
)

// TrailReach says how far back a part of the audit trail goes.
type TrailReach struct {
	Since table.Time // time of the oldest row; 0 when there is none
	Index uint64     // all rows after this index exist; 0 means all that were ever written
	Full  bool       // the row limit is reached, so old rows are dropped early
}

// ObjectIn returns the row of a table with that id or name.
func ObjectIn(t table.Any, ref string) (ObjectRef, bool) {
	id, name, ok := t.Lookup(ref)
	return ObjectRef{Noun: t.Name(), ID: id, Name: name}, ok
}

// RefusedLogins are refused logins as one user, from one network.
type RefusedLogins struct {
	// id; "" for unknown names, which are not stored because one may be a password
	User           string `cbor:"user,omitempty"`
	From           string `cbor:"from"`
	WrongPasswords int    `cbor:"wrong,omitempty"`
	// refused without checking the password, because there had been too many
	RateLimited int `cbor:"limited,omitempty"`
}

// Tombstone keeps the name of a removed node, client or task, to which other rows still refer.
type Tombstone struct {
	table.Meta           // ID is the noun and the id of the object, with a slash between them
	Object     ObjectRef `cbor:"object"`
}

// TombstoneSchema describes the table and its indexes.
var TombstoneSchema = table.Define(table.Schema[Tombstone]{
	Name:  "tombstones",
	Meta:  func(t *Tombstone) *table.Meta { return &t.Meta },
	Label: func(t *Tombstone) *string { return &t.Object.Name },
	Since: 6,
})

// NewTable returns an empty table for these rows.
func (*Tombstone) NewTable() table.Any { return table.New(TombstoneSchema) }

// NameOf returns the name of a row, also of a removed one, or else its id.
func NameOf[T any](removed table.Table[Tombstone], t table.Table[T], id string) string {
	if row, ok := t.Get(id); ok {
		return t.Label(row)
	}
	if row, ok := removed.Get(t.Name() + "/" + id); ok {
		return row.Object.Name
	}

	return id
}
