package fsm

import (
	"context"
	"fmt"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"bcm/fsm/table"
)

// Command is a change to the state. The set is closed: package machine lists all commands.
type Command interface {
	// Apply changes the state or returns an [*Error]. It returns the id of the object that
	// the command is about.
	Apply(tx *Tx) (id string, err error)
}

// Entry is a command as the log stores it.
type Entry struct {
	Kind string          `cbor:"kind"`          // "backup.create"
	At   table.Time      `cbor:"at"`            // set by the leader; never decreases
	By   string          `cbor:"by"`            // "user:ada", "node:ID", "plan:place", "system:join"
	ID   string          `cbor:"id,omitempty"`  // of the request; repeating it has no further effect
	Sum  []byte          `cbor:"sum,omitempty"` // fingerprint of the request
	Body cbor.RawMessage `cbor:"body"`

	Token string `cbor:"token,omitempty" since:"11"` // id of the author's token, if it is limited

	Caller Caller `cbor:"caller,omitzero" since:"16"`
}

// Caller says how a request has reached the API. It is only for the audit trail, and gives no right.
type Caller struct {
	Token   string `cbor:"token,omitempty"`   // id of a session or an API token
	Creator string `cbor:"creator,omitempty"` // name of the token's creator, if that is another user
	Address string `cbor:"address,omitempty"`
}

// CallerKey is the key under which a context carries the value of [Entry.Caller].
type CallerKey struct{}

// Result is the index at which an entry was applied, and the id of the object that it is
// about.
type Result struct {
	Index uint64 `cbor:"index"`
	ID    string `cbor:"id"`
}

// CommandKind describes one command.
type CommandKind struct {
	Name      string
	Since     int    // version of the stored formats that introduced it
	Right     Right  // the right that a user needs; "" when users may not use it
	Authors   string // other authors that may use it: any of "node plan system"
	New       func() Command
	Unaudited bool // a successful command writes no audit row
}

// DefineCommand describes the command C; see [CommandKind] for the parameters.
func DefineCommand[C any, P interface {
	*C
	Command
}](name string, since int, right Right, by string) CommandKind {
	return CommandKind{
		Name:    name,
		Since:   since,
		Right:   right,
		Authors: by,
		New:     func() Command { return P(new(C)) },
	}
}

// WithoutAudit marks a frequent command whose success writes no audit row.
func (k CommandKind) WithoutAudit() CommandKind {
	k.Unaudited = true
	return k
}

// RequestKey is the key under which a context carries a [Request].
type RequestKey struct{}

// Request identifies the request that a command belongs to; see [WithRequest].
type Request struct {
	ID  string
	Sum []byte
}

// WithRequest returns a context whose command belongs to a request. The client chooses the
// id; sum is a fingerprint of the whole request without its secrets. One request carries
// one command.
func WithRequest(ctx context.Context, id string, sum []byte) context.Context {
	return context.WithValue(ctx, RequestKey{}, Request{id, sum})
}

// TokenKey is the key under which a context carries the value of [Entry.Token].
type TokenKey struct{}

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

// SplitAuthor splits an author such as "user:ada" into class and name.
func SplitAuthor(by string) (class, name string) {
	class, name, _ = strings.Cut(by, ":")
	return class, name
}
