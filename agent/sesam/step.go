package sesam

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// nameIndex has what the steps need to know of a server's objects, by name.
type nameIndex struct {
	ids           map[fsm.RemoteKind]map[string]string
	aclKeys       map[fsm.RemoteKind]map[string]string // ids by which access lists refer to objects
	aclValues     map[string]string                    // the raw values of access lists
	usesDaoSuffix bool                                 // origins of access lists end in "Dao"
}

// readNameIndex reads the ids that the steps need. They differ between servers and may have changed
// since the order was created.
func readNameIndex(ctx context.Context, c *rest.Client, steps []fsm.Step) (*nameIndex, error) {
	n := &nameIndex{
		ids:       make(map[fsm.RemoteKind]map[string]string),
		aclKeys:   make(map[fsm.RemoteKind]map[string]string),
		aclValues: make(map[string]string),
	}

	kinds := []fsm.RemoteKind{fsm.ServerGroup, fsm.ServerUser}
	for _, k := range []fsm.RemoteKind{fsm.ServerExternal, fsm.ServerCredential, fsm.ServerACL} {
		if !slices.ContainsFunc(steps, func(s fsm.Step) bool { return s.Kind == k }) {
			continue
		}

		if k == fsm.ServerACL {
			for _, g := range aclKinds {
				kinds = append(kinds, g.kind)
			}
		}

		kinds = append(kinds, k)
	}

	s := newServerState()
	for _, k := range kinds {
		err := s.read(ctx, c, listOf(k))
		if err != nil && !isLack(err) {
			return nil, fmt.Errorf("%ss: %w", k, err)
		}

		n.ids[k] = make(map[string]string)
		n.aclKeys[k] = make(map[string]string)
		for i := range s.objects[k] {
			o := &s.objects[k][i]
			n.ids[k][o.Name], n.aclKeys[k][o.Name] = o.Remote, aclKeyOf(o)
		}
	}

	for _, o := range s.objects[fsm.ServerACL] {
		var shown struct{ Origin, Value string }
		if json.Unmarshal(o.Doc, &shown) == nil {
			n.aclValues[o.Name] = shown.Value
			n.usesDaoSuffix = n.usesDaoSuffix || strings.HasSuffix(shown.Origin, daoSuffix)
		}
	}

	return n, nil
}

// applyStep carries out the possible part of a step and returns the object's id, "" if it no longer
// exists. If the server lacks a group or refuses the change, it still revokes what a user may
// no longer have, and returns an error for the rest. It doesn't modify n.
func applyStep(ctx context.Context, c *rest.Client, n *nameIndex, wanted *fsm.Step) (string, error) {
	s, lacking := n.withoutUnknownSubjects(wanted)
	id, err := tryStep(ctx, c, n, s)
	_, refused := errors.AsType[*rest.Refusal](err)
	if refused && id != "" {
		if revocation := revocationOf(s); revocation != nil {
			err = errors.Join(err, updateObject(ctx, c, n, revocation, id))
		}
	}

	return id, errors.Join(err, lacking)
}

// withoutUnknownSubjects returns the step without groups and users that don't exist on the server,
// and an error that names them.
func (n *nameIndex) withoutUnknownSubjects(s *fsm.Step) (*fsm.Step, error) {
	var lacking []string
	lacks := func(kind fsm.RemoteKind, name string) bool {
		if n.ids[kind][name] != "" {
			return false
		}
		lacking = append(lacking, string(kind)+" "+name)
		return true
	}

	p := *s
	p.Facts.Groups = slices.DeleteFunc(slices.Clone(s.Facts.Groups), func(name string) bool {
		return lacks(fsm.ServerGroup, name)
	})

	p.Facts.Rights = slices.DeleteFunc(slices.Clone(s.Facts.Rights), func(right string) bool {
		typ, name, _ := strings.Cut(right, "/")
		return lacks(subjectKinds[typ], name)
	})
	if len(lacking) > 0 {
		return &p, fmt.Errorf("the server has no %s", strings.Join(lacking, ", "))
	}

	return &p, nil
}

// revocationOf returns a step that only revokes what a user may no longer have, nil if there is
// nothing. Everything else stays as it is on the server, so that the server has no reason to
// refuse.
func revocationOf(s *fsm.Step) *fsm.Step {
	if s.Kind != fsm.ServerUser || s.Was == nil {
		return nil
	}

	revocation := &fsm.Step{
		Do:    fsm.ChangeStep,
		Kind:  s.Kind,
		Name:  s.Name,
		Facts: *s.Was,
	}

	revocation.Facts.Enabled = s.Was.Enabled && s.Facts.Enabled
	revocation.Facts.Groups = slices.DeleteFunc(slices.Clone(s.Was.Groups), func(g string) bool {
		return !slices.Contains(s.Facts.Groups, g)
	})
	if revocation.Facts.Enabled == s.Was.Enabled && len(revocation.Facts.Groups) == len(s.Was.Groups) {
		return nil
	}

	return revocation
}

// tryStep carries out a step. Repeating it does no harm: an object to create is changed if it
// exists, and one to remove may be gone.
func tryStep(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step) (id string, err error) {
	id = n.ids[s.Kind][s.Name]
	switch {
	case id == "" && (s.Do == fsm.RemoveStep || s.Do == fsm.DisableStep):
		return "", nil
	case s.Do == fsm.RemoveStep:
		err = removeObject(ctx, c, s.Kind, id)
		if err == nil || rest.IsNotFound(err) {
			return "", nil
		}
	case id == "":
		id, err = createObject(ctx, c, n, s)
	default:
		err = updateObject(ctx, c, n, s, id)
	}

	if err == nil && s.Kind == fsm.ServerExternal {
		err = setGroups(ctx, c, s, id)
	}

	return id, err
}

// resourceByKind has the path of each kind that can be written.
var resourceByKind = map[fsm.RemoteKind]string{
	fsm.ServerGroup:      "groups",
	fsm.ServerUser:       "users",
	fsm.ServerACL:        "acls",
	fsm.ServerExternal:   "externalgroups",
	fsm.ServerCredential: "credentials",
}

func removeObject(ctx context.Context, c *rest.Client, k fsm.RemoteKind, id string) error {
	_, err := c.Post(ctx, rest.PathV2+resourceByKind[k]+"/delete", json.Number(id)) // the body is just the id
	return err
}

const roleOfNewGroups = "ReadOnly"

func createObject(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step) (id string, err error) {
	body, err := requestBody(n, s)
	if err != nil {
		return "", err
	}

	switch s.Kind {
	case fsm.ServerGroup:
		body["name"] = s.Name
		body["rolesList"] = []string{roleOfNewGroups} // roles can't be changed later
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

func updateObject(ctx context.Context, c *rest.Client, n *nameIndex, s *fsm.Step, id string) error {
	body, err := requestBody(n, s)
	if err != nil {
		return err
	}

	body["id"] = json.Number(id)
	_, err = c.Post(ctx, rest.PathV2+resourceByKind[s.Kind]+"/update", body)
	return err
}

// requestBody returns the members of an object as the step wants them, without its id or name.
func requestBody(n *nameIndex, s *fsm.Step) (map[string]any, error) {
	b := map[string]any{}
	switch s.Kind {
	case fsm.ServerGroup:
		b["enabled"] = s.Facts.Enabled
		b["usercomment"] = s.Facts.Comment
	case fsm.ServerExternal:
		b["enabled"] = s.Facts.Enabled
	case fsm.ServerUser:
		b["enabled"] = s.Facts.Enabled
		b["usercomment"] = s.Facts.Comment
		groups := []json.Number{}
		for _, name := range s.Facts.Groups {
			groups = append(groups, json.Number(n.ids[fsm.ServerGroup][name]))
		}

		b["groups"] = groups
		if s.Secret != "" {
			b["password"] = s.Secret
		}
	case fsm.ServerACL:
		value, err := n.aclValue(s)
		if err != nil {
			return nil, err
		}
		b["value"] = value
	case fsm.ServerCredential:
		if s.Facts.Directory == nil {
			return nil, errors.New("a credential without a directory can't be written")
		}
		setCredentialMembers(b, s)
	default:
		return nil, errors.New("objects of the kind " + strconv.Quote(string(s.Kind)) + " can't be written")
	}

	return b, nil
}

// randomPassword returns a random password with all kinds of characters that a policy may require.
func randomPassword() string { return "aB1-" + rand.Text() }
