package sesam

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// putEntries sets the entries of some subjects in an object's access list. key is the object's id, or else its name.
func (c *changer) putEntries(ctx context.Context, o *fsm.DefinedObject, key string) error {
	entries := slices.DeleteFunc(slices.Clone(o.Entries), func(e fsm.DefinedEntry) bool { return e.Synced })
	if len(entries) == 0 {
		return nil
	}

	id, err := c.findList(ctx, o, key)
	before := "[]"
	if id != "" {
		before, err = readListValue(ctx, c.Client, id)
	}
	if err != nil {
		return err
	}

	value, err := c.index.withEntries(before, entries)
	if err != nil || slices.Equal(rightsOf(value, nil), rightsOf(before, nil)) {
		return err
	}

	if id == "" {
		return c.createList(ctx, o, key, value)
	}
	if denial := firstDenial(value); denial != "" {
		if err := c.index.tryDenial(ctx, c.Client, denial); err != nil {
			return fmt.Errorf("its denials could get lost, so change its access list on the server: %w", err)
		}
	}

	_, err = sendObject(ctx, c.Client, "acls", "update", rest.Object{"id": json.Number(id), "value": value})
	return cmp.Or(err, c.checkList(ctx, id, value))
}

// findList returns the id of an object's access list, or "".
func (c *changer) findList(ctx context.Context, o *fsm.DefinedObject, key string) (id string, err error) {
	if c.index == nil {
		if c.index, err = readNameIndex(ctx, c.Client, []fsm.Step{{Kind: fsm.ServerACL}}); err != nil {
			return "", err
		}
	}

	lists := c.index.ids[fsm.ServerACL]
	return cmp.Or(lists[idKey(o.Kind, key)], lists[fsm.ListKey(o.Kind, o.Name)]), nil
}

var errEntriesDropped = errors.New("the server drops entries of its access list, such as denials; " +
	"give them to the client's location there, or to the default list")

func (c *changer) createList(ctx context.Context, o *fsm.DefinedObject, key, value string) error {
	origin := c.index.spellOrigin(strings.ToUpper(string(o.Kind[:1])) + string(o.Kind[1:]) + "s")
	id, err := sendObject(ctx, c.Client, "acls", "create", rest.Object{"object": key, "origin": origin, "value": value})
	if err != nil || id == "" {
		return cmp.Or(err, errNotUnderstood)
	}

	c.index.ids[fsm.ServerACL][idKey(o.Kind, key)] = id
	if err = c.checkList(ctx, id, value); errors.Is(err, errEntriesDropped) {
		return cmp.Or(removeObject(ctx, c.Client, fsm.ServerACL, id), err)
	}

	return err
}

func (c *changer) checkList(ctx context.Context, id, value string) error {
	stored, err := readListValue(ctx, c.Client, id)
	if err == nil && !slices.Equal(rightsOf(stored, nil), rightsOf(value, nil)) {
		return errEntriesDropped
	}

	return err
}

// withEntries returns the value of a list with new entries for some subjects. It never ends a denial.
func (n *nameIndex) withEntries(value string, entries []fsm.DefinedEntry) (string, error) {
	var old []json.RawMessage
	if err := json.Unmarshal([]byte(value), &old); err != nil {
		return "", fmt.Errorf("its access list can't be read: %w", err)
	}

	all, denials := []any{}, make(map[fsm.ListEntry]bool)
	for _, raw := range old {
		right := fsm.ListEntry(rightsOf("["+string(raw)+"]", n.subjects)[0])
		isReplaced := func(e fsm.DefinedEntry) bool { return e.Right.Subject() == right.Subject() }
		denials[right] = right.Denies()
		if right.Denies() || !slices.ContainsFunc(entries, isReplaced) {
			all = append(all, raw)
		}
	}

	for _, e := range entries {
		kind, name := e.Right.Target()
		if n.ids[kind][name] != e.Remote {
			return "", fmt.Errorf("the server no longer has the %s %s for its access list", kind, name)
		}

		allow, deny := e.Right.Permissions()
		permissions := fsm.WithEntry(fsm.WithEntry(nil, "allow", allow), "deny", deny)
		if permissions != nil && !denials[e.Right] {
			all = append(all, aclEntry{json.Number(e.Remote), strings.ToUpper(string(kind)), permissions})
		}
	}

	text, err := json.Marshal(all)
	return string(text), err
}
