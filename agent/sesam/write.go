package sesam

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

func removeObject(ctx context.Context, c *rest.Client, k fsm.RemoteKind, id string) error {
	err := deleteObject(ctx, c, resourceByKind[k], id)
	if rest.IsNotFound(err) {
		return nil
	}
	return err
}

func createObject(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step) (id string, err error) {
	body, err := requestBody(n, s, "[]")
	if err != nil {
		return "", err
	}
	if s.Remote != "" {
		body["id"] = json.Number(s.Remote)
	}

	switch s.Kind {
	case fsm.ServerGroup:
		body["name"] = s.Name
		body["rolesList"] = []string{fsm.ReadOnlyRole}
		if s.Facts.HasRoles {
			body["rolesList"] = append([]string{}, s.Facts.Roles...)
		}
	case fsm.ServerExternal:
		body["externalId"] = s.Name
	case fsm.ServerCredential:
		body["name"] = s.Name
	case fsm.ServerUser:
		body["name"] = s.Name
		if s.Secret == "" {
			body["password"] = randomPassword() // until the user sets a password
		}
	case fsm.ServerACL:
		if body["object"], body["origin"], err = n.aclTarget(s.Name); err != nil {
			return "", err
		}
	}

	v, err := c.Post(ctx, rest.PathV2+resourceByKind[s.Kind]+"/create", body)
	if rest.IsDuplicate(err) {
		return "", fmt.Errorf("%s %s was created by somebody else in the meantime: %w", s.Kind, s.Name, err)
	}

	return v.Object().Text("id"), err
}

// updateObject sends the members that differ from [fsm.Step.Was], or all if that is nil.
func updateObject(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step, id string) error {
	entries := "[]"
	if s.Kind == fsm.ServerACL && s.Was != nil {
		var err error
		if entries, err = n.readForRewrite(ctx, c, id); err != nil {
			return err
		}
	}

	body, err := requestBody(n, s, entries)
	if err != nil {
		return err
	}
	if s.NewName != "" {
		body["name"] = s.NewName
	}
	if len(body) == 0 {
		return nil
	}

	body["id"] = json.Number(id)
	_, err = c.Post(ctx, rest.PathV2+resourceByKind[s.Kind]+"/update", body)
	return err
}

// requestBody returns the members that a step sets, without the id and the name. entries is the value of a list.
func requestBody(n *nameIndex, s *fsm.Step, entries string) (body map[string]any, err error) {
	body = map[string]any{}
	sets := func(fact string) bool { return s.Was == nil || slices.Contains(s.Was.Diff(&s.Facts), fact) }
	if sets(fsm.FactEnabled) && s.Kind != fsm.ServerACL {
		body["enabled"] = s.Facts.Enabled
	}
	if sets(fsm.FactComment) && (s.Kind == fsm.ServerGroup || s.Kind == fsm.ServerUser) {
		body["usercomment"] = s.Facts.Comment
	}

	switch s.Kind {
	case fsm.ServerGroup, fsm.ServerExternal:
	case fsm.ServerUser:
		if s.Secret != "" {
			body["password"] = s.Secret
		}
		if sets(fsm.FactGroups) {
			body["groups"], err = n.groupIDs(s.Facts.Groups)
		}
	case fsm.ServerACL:
		body["value"], err = n.aclValue(s, entries)
	case fsm.ServerCredential:
		if s.Facts.Directory == nil {
			return nil, errors.New("a credential without a directory can't be written")
		}
		setCredentialMembers(body, s)
	default:
		return nil, fmt.Errorf("objects of the kind %q can't be written", s.Kind)
	}

	return body, err
}

func (n *nameIndex) groupIDs(names []string) ([]json.Number, error) {
	ids := []json.Number{}
	for _, name := range names {
		if n.ids[fsm.ServerGroup][name] == "" { // an empty number would be sent as 0, the id of the superusers
			return nil, fmt.Errorf("the server doesn't list the group %s", name)
		}
		ids = append(ids, json.Number(n.ids[fsm.ServerGroup][name]))
	}

	return ids, nil
}

// randomPassword returns a random password with all kinds of characters that a policy may require.
func randomPassword() string { return "aB1-" + rand.Text() }

// aclTarget returns the object and the origin for a new access list, in the server's spelling.
func (n *nameIndex) aclTarget(list string) (object, origin string, err error) {
	noun, name, _ := strings.Cut(list, "/")
	for _, g := range aclKinds {
		if g.noun != noun {
			continue
		}
		if object = n.aclKeys[g.kind][name]; object == "" {
			return "", "", fmt.Errorf("the server has no %s for an access list", list)
		}

		return object, n.spellOrigin(g.origin), nil
	}

	return "", "", fmt.Errorf("access lists of %s can't be written", noun)
}

func (n *nameIndex) spellOrigin(origin string) string {
	if n.usesDaoSuffix {
		return origin + daoSuffix
	}
	return origin
}

// aclValue applies a step to the value of an access list. The entries that it doesn't name stay exactly as they are.
func (n *nameIndex) aclValue(s *fsm.Step, value string) (string, error) {
	var old []json.RawMessage
	if err := json.Unmarshal([]byte(value), &old); err != nil {
		return "", fmt.Errorf("its entries can't be read, so they can't be kept: %w", err)
	}

	was := fsm.ValueOf(s.Was).Rights
	removed, added := fsm.Without(was, s.Facts.Rights), fsm.Without(s.Facts.Rights, was)
	entries := []any{}

	for _, entry := range old {
		if right := rightsOf("["+string(entry)+"]", n.subjects)[0]; !slices.Contains(removed, right) {
			entries = append(entries, entry)
			added = fsm.Without(added, []string{fsm.ListEntry(right).Subject()})
		}
	}

	for _, right := range added {
		kind, name := fsm.ListEntry(right).Target()
		entries = append(entries, aclEntry{
			ID:          json.Number(n.ids[kind][name]),
			Type:        strings.ToUpper(string(kind)),
			Permissions: map[string]string{"allow": fsm.FullPermission},
		})
	}

	text, err := json.Marshal(entries)
	return string(text), err
}
