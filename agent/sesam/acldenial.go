package sesam

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// A list can only be written as a whole, and it is a guess that servers accept denials from clients. A lost denial
// could not be put back, so each order first tries one on a list that guards nothing.

// unusedClient is the id of a client that no server has.
const unusedClient = "2147483647"

var errDenialDropped = errors.New("the server has dropped a denial from a test list")

// readForRewrite returns the value of a list. It fails unless the server would keep the list's denials.
func (n *nameIndex) readForRewrite(ctx context.Context, c *rest.Client, id string) (string, error) {
	value, err := readListValue(ctx, c, id)
	denial := firstDenial(value)
	if denial == "" {
		return value, err
	}

	if !n.denialTried.Swap(true) {
		n.denialErr = n.tryDenial(ctx, c, denial)
		close(n.denialKnown)
	}

	if <-n.denialKnown; n.denialErr != nil {
		return "", fmt.Errorf("its denials could get lost, so change the list on the server: %w", n.denialErr)
	}

	return readListValue(ctx, c, id) // the trial took time
}

func readListValue(ctx context.Context, c *rest.Client, id string) (string, error) {
	list, err := c.Get(ctx, rest.PathV2+"acls/"+id)
	return list.Object().Text("value"), err
}

// firstDenial returns a value with only the first denial of a list, or "".
func firstDenial(value string) string {
	var entries []json.RawMessage
	_ = json.Unmarshal([]byte(value), &entries) // [nameIndex.aclValue] refuses other values

	for _, entry := range entries {
		if alone := "[" + string(entry) + "]"; fsm.ListEntry(rightsOf(alone, nil)[0]).Denies() {
			return alone
		}
	}

	return ""
}

func (n *nameIndex) tryDenial(ctx context.Context, c *rest.Client, value string) (err error) {
	id := n.ids[fsm.ServerACL][idKey(fsm.ServerClient, unusedClient)] // left by an interrupted order
	if id == "" {
		empty := rest.Object{"object": unusedClient, "origin": n.spellOrigin("Clients"), "value": "[]"}
		created, err := c.Post(ctx, rest.PathV2+"acls/create", empty)
		if id = created.Object().Text("id"); id == "" {
			return fmt.Errorf("creating a test list: %w", cmp.Or(err, errNotUnderstood))
		}
	}
	defer func() { err = errors.Join(err, removeObject(ctx, c, fsm.ServerACL, id)) }()

	filled := rest.Object{"id": json.Number(id), "value": value}
	if _, err := c.Post(ctx, rest.PathV2+"acls/update", filled); err != nil {
		return err
	}

	stored, err := readListValue(ctx, c, id)
	if err == nil && !slices.Equal(rightsOf(stored, nil), rightsOf(value, nil)) {
		return errDenialDropped
	}

	return err
}
