package fsm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"bcm/fsm/table"
)

// Command is a change to the state. The set is closed: see [kinds].
type Command interface {
	// apply changes the state or returns an [*Error]. It returns the id of the object that
	// the command is about.
	apply(tx *Tx) (id string, err error)
}

// Entry is a command as the log stores it.
type Entry struct {
	Kind string          `cbor:"kind"`          // "backup.create"
	At   Time            `cbor:"at"`            // set by the leader; never decreases
	By   string          `cbor:"by"`            // "user:ada", "node:ID", "plan:place", "system:join"
	ID   string          `cbor:"id,omitempty"`  // of the request; repeating it has no further effect
	Sum  []byte          `cbor:"sum,omitempty"` // fingerprint of the request
	Body cbor.RawMessage `cbor:"body"`
}

// Result is the index at which an entry was applied, and the id of the object that it is
// about.
type Result struct {
	Index uint64 `cbor:"index"`
	ID    string `cbor:"id"`
}

// kind describes one command.
type kind struct {
	name      string
	since     int    // version of the stored formats that introduced it
	right     Right  // that a user needs; "" when users may not use it
	by        string // other authors that may use it: any of "node plan system"
	make      func() Command
	unaudited bool // a successful command writes no audit row
}

// command describes the command C; see [kind] for the parameters.
func command[C any, P interface {
	*C
	Command
}](name string, since int, right Right, by string) kind {
	return kind{name: name, since: since, right: right, by: by, make: func() Command { return P(new(C)) }}
}

// routine marks a command that is frequent and only reports a routine status.
func (k kind) routine() kind {
	k.unaudited = true
	return k
}

// kinds is the closed list of commands, from the files of all nouns. Their names never
// change, and their meaning changes only with the active version.
var kinds = func() (all []kind) {
	for _, each := range nouns() {
		_, commands := each.define()
		all = append(all, commands...)
	}
	return all
}()

// The kinds by name and by the type of their command.
var (
	kindNamed = indexKinds(func(k kind) string { return k.name })
	kindOf    = indexKinds(func(k kind) reflect.Type { return reflect.TypeOf(k.make()) })
)

func indexKinds[K comparable](key func(kind) K) map[K]kind {
	m := make(map[K]kind, len(kinds))
	for _, k := range kinds {
		m[key(k)] = k
	}
	return m
}

// KindOf returns the kind of a command, as in the log and in metrics.
func KindOf(cmd Command) string { return kindOf[reflect.TypeOf(cmd)].name }

// Known reports whether this program knows a kind of command.
func Known(kindName string) bool { return kindNamed[kindName].name != "" }

type requestKey struct{}

type request struct {
	id  string
	sum []byte
}

// WithRequest returns a context whose command belongs to a request. The client chooses the
// id; sum is a fingerprint of the whole request without its secrets. One request carries
// one command.
func WithRequest(ctx context.Context, id string, sum []byte) context.Context {
	return context.WithValue(ctx, requestKey{}, request{id, sum})
}

// NewEntry returns the entry of a command, with the request that ctx carries. The leader
// sets its time.
func NewEntry(ctx context.Context, by string, cmd Command) (Entry, error) {
	k, ok := kindOf[reflect.TypeOf(cmd)]
	if !ok {
		return Entry{}, Errorf(Internal, "%T is not a command of this version", cmd)
	}
	if err := checkNewName(cmd); err != nil {
		return Entry{}, err
	}
	body, err := table.Encode(cmd)
	if err != nil {
		return Entry{}, Errorf(Invalid, "%s: %v", k.name, err)
	}
	e := Entry{Kind: k.name, By: by, Body: body}
	if r, ok := ctx.Value(requestKey{}).(request); ok {
		e.ID, e.Sum = r.id, r.sum
		if e.Sum == nil {
			sum := sha256.Sum256(append([]byte(k.name), body...))
			e.Sum = sum[:16]
		}
	}
	return e, nil
}

// Command decodes the command of an entry.
func (e Entry) Command() (Command, error) {
	k, ok := kindNamed[e.Kind]
	if !ok {
		return nil, fmt.Errorf("entry of unknown kind %q: this member is older than the one that wrote it", e.Kind)
	}
	cmd := k.make()
	if err := table.DecodeStrict(e.Body, cmd); err != nil {
		return nil, fmt.Errorf("entry %s cannot be read: %w", e.Kind, err)
	}
	return cmd, nil
}

// EncodeBatch encodes entries that were proposed together as one record of the log.
func EncodeBatch(entries []Entry) ([]byte, error) { return table.Encode(entries) }

// DecodeBatch decodes what [EncodeBatch] encoded.
func DecodeBatch(data []byte) ([]Entry, error) {
	var entries []Entry
	if err := table.DecodeStrict(data, &entries); err != nil {
		return nil, fmt.Errorf("log record cannot be read: %w", err)
	}
	return entries, nil
}

// splitBy splits an author such as "user:ada" into class and name.
func splitBy(by string) (class, name string) {
	class, name, _ = strings.Cut(by, ":")
	return class, name
}
