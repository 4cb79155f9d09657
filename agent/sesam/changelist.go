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

// putLists gives an object its entries. id is "" while it is unknown. Lists may also refer to a task or a schedule by
// its name, so its denials go there too, where they hold from its first moment.
func (c *changer) putLists(ctx context.Context, o *fsm.DefinedObject, id string) (err error) {
	entries := slices.DeleteFunc(slices.Clone(o.Entries), func(e fsm.DefinedEntry) bool { return e.Synced })
	if isKeyedByName(o.Kind) {
		err = c.putEntries(ctx, o.Kind, o.Name, withoutGrants(entries))
	}
	if err == nil && id != "" {
		err = c.putEntries(ctx, o.Kind, id, entries)
	}
	if errors.Is(err, errDenialDropped) || errors.Is(err, errEntriesDropped) {
		return fmt.Errorf("%w; %s", errEntriesDropped, c.listAdvice(o))
	}

	return err
}

func isKeyedByName(kind fsm.RemoteKind) bool { return keyMember(resourceByKind[kind]) == "name" }

func withoutGrants(entries []fsm.DefinedEntry) []fsm.DefinedEntry {
	return slices.DeleteFunc(slices.Clone(entries), func(e fsm.DefinedEntry) bool {
		return e.Right.Grants() && !e.Right.Denies()
	})
}

var errEntriesDropped = errors.New("the server drops denials or other entries that bcm writes")

// listAdvice says how a person can give an object its entries. A client made by hand would count as a namesake.
func (c *changer) listAdvice(o *fsm.DefinedObject) string {
	var entries []string
	for _, e := range o.Entries {
		if kind, name := e.Right.Target(); e.Right.Denies() {
			entries = append(entries, fmt.Sprintf("deny %s %s", kind, name))
		} else if e.Right.Grants() {
			entries = append(entries, fmt.Sprintf("allow %s %s", kind, name))
		}
	}

	advice := "create it there with these entries: "
	if c.rows[o.Kind][o.Name] != nil {
		advice = "give it these entries there: "
	} else if o.Kind == fsm.ServerClient {
		advice = "give the location " + o.Parent + " there these entries: "
	}

	return advice + fsm.JoinOrNone(entries)
}

// putEntries sets the entries of some subjects in the list with a key. Grants follow only once the denials hold.
func (c *changer) putEntries(ctx context.Context, kind fsm.RemoteKind, key string, entries []fsm.DefinedEntry) error {
	if len(entries) == 0 {
		return nil
	}

	list, err := c.findList(ctx, kind, key)
	if err == nil && c.index == nil {
		c.index, err = readNameIndex(ctx, c.Client, []fsm.Step{{Kind: fsm.ServerACL}})
	}
	if err != nil {
		return err
	}

	if list == nil {
		origin := c.index.spellOrigin(strings.ToUpper(string(kind[:1])) + string(kind[1:]) + "s")
		list = rest.Object{"object": key, "origin": origin, "value": "[]"}
	}

	atRisk := firstDenial(list.Text("value"))
	if err := c.writeList(ctx, list, withoutGrants(entries), atRisk); err != nil {
		return err
	}

	return c.writeList(ctx, list, entries, atRisk)
}

// findList returns the access list that refers to its object by a key, or nil.
func (c *changer) findList(ctx context.Context, kind fsm.RemoteKind, key string) (list rest.Object, err error) {
	err = forEachOf(ctx, c.Client, "acls", func(o rest.Object) {
		if nounOf(o.Text("origin")) == kind.Noun() && o.Text("object") == key {
			list = o
		}
	})

	return list, err
}

// writeList creates or changes a list, also in memory. atRisk is one of its earlier denials, or "".
func (c *changer) writeList(ctx context.Context, list rest.Object, entries []fsm.DefinedEntry, atRisk string) error {
	value, err := c.index.withEntries(list.Text("value"), entries)
	if err != nil || slices.Equal(rightsOf(value, nil), rightsOf(list.Text("value"), nil)) {
		return err
	}

	if atRisk != "" {
		c.denialTrial <- struct{}{}
		err = c.index.tryDenial(ctx, c.Client, atRisk)
		if <-c.denialTrial; err != nil {
			return err
		}
	}

	id := list.Text("id")
	if list["value"] = value; id == "" {
		id, err = sendObject(ctx, c.Client, "acls", "create", list)
	} else {
		_, err = sendObject(ctx, c.Client, "acls", "update", rest.Object{"id": json.Number(id), "value": value})
	}
	list["id"] = id
	if err != nil || id == "" {
		return cmp.Or(err, errNotUnderstood)
	}

	return c.checkList(ctx, id, value)
}

// checkList removes a list of which the server has dropped all permissions.
func (c *changer) checkList(ctx context.Context, id, value string) error {
	stored, err := readListValue(ctx, c.Client, id)
	if err != nil || slices.Equal(rightsOf(stored, nil), rightsOf(value, nil)) {
		return err
	}

	hasEffect := func(right string) bool { return !strings.HasSuffix(right, " allow= deny=") }
	if stored != "" && !slices.ContainsFunc(rightsOf(stored, nil), hasEffect) {
		err = removeObject(ctx, c.Client, fsm.ServerACL, id)
	}

	return cmp.Or(err, errEntriesDropped)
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
