package machine

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"

	"bcm/fsm"
	"bcm/fsm/table"
)

// KindOf returns the kind of a command, as in the log and in metrics.
func KindOf(cmd fsm.Command) string { return kindsByType[reflect.TypeOf(cmd)].Name }

// IsKnownKind reports whether this program knows a kind of command.
func IsKnownKind(kindName string) bool { return kindsByName[kindName].Name != "" }

// NewEntry returns the entry of a command, with the request that ctx carries. The leader
// sets its time.
func NewEntry(ctx context.Context, by string, cmd fsm.Command) (fsm.Entry, error) {
	k, ok := kindsByType[reflect.TypeOf(cmd)]
	if !ok {
		return fsm.Entry{}, fsm.Errorf(fsm.Internal, "%T is not a command of this version", cmd)
	}
	if err := cmp.Or(checkNewName(cmd), checkNoSecret(cmd)); err != nil {
		return fsm.Entry{}, err
	}

	body, err := table.Encode(cmd)
	if err != nil {
		return fsm.Entry{}, fsm.Errorf(fsm.Invalid, "%s: %v", k.Name, err)
	}

	e := fsm.Entry{
		Kind: k.Name,
		By:   by,
		Body: body,
	}

	e.Token, _ = ctx.Value(fsm.TokenKey{}).(string)
	e.Caller, _ = ctx.Value(fsm.CallerKey{}).(fsm.Caller)
	if r, ok := ctx.Value(fsm.RequestKey{}).(fsm.Request); ok {
		e.ID, e.Sum = r.ID, r.Sum
		if e.Sum == nil {
			sum := sha256.Sum256(append([]byte(k.Name), body...))
			e.Sum = sum[:16]
		}
	}

	return e, nil
}

// DecodeCommand decodes the command of an entry.
func DecodeCommand(e fsm.Entry) (fsm.Command, error) {
	k, ok := kindsByName[e.Kind]
	if !ok {
		return nil, fmt.Errorf("entry of unknown kind %q: this member is older than the one that wrote it", e.Kind)
	}

	cmd := k.New()
	if err := table.DecodeStrict(e.Body, cmd); err != nil {
		return nil, fmt.Errorf("entry %s cannot be read: %w", e.Kind, err)
	}

	return cmd, nil
}
