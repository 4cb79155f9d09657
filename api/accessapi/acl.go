package accessapi

import (
	"cmp"
	"fmt"
	"strings"

	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// ACL is the access list of one object.
type ACL struct {
	rest.Meta

	// Kind of the object: clients, tasks, schedules or repositories
	Kind string `json:"kind"`

	// Name of the object; SERVER/NAME if it is that of a SEP sesam server
	Object string `json:"object"`

	// SERVER/NAME of each object of a SEP sesam server that the list covers; not in the list of all access lists
	Covers []string `json:"covers,omitempty"`

	// Names of the users with access
	Users []string `json:"users"`

	// Names of the groups with access
	Groups []string `json:"groups"`

	// Whether it covers an object of a SEP sesam server. The list does not hide that from the server's
	// operators and administrators
	OnServers bool `json:"on_servers,omitempty"`

	// The effect on each of these servers; not in the list of all access lists
	Servers []ACLServer `json:"servers,omitempty"`
}

// ACLInput sets the users and groups of an access list.
type ACLInput struct {
	// Ids or names of users
	Users []string `json:"users,omitempty"`

	// Ids or names of groups
	Groups []string `json:"groups,omitempty"`
}

func aclTable(v *fsm.View) table.Table[fsm.ACL] { return v.ACLs }
func aclMeta(a *fsm.ACL) *table.Meta            { return &a.Meta }

func showACL(_ *rest.API, v *fsm.View, a *fsm.ACL) ACL {
	out := ACL{
		Meta:   rest.MetaOf(&a.Meta),
		Kind:   a.Noun,
		Object: v.ListedObject(a),
		Users:  []string{},
		Groups: []string{},
	}
	out.OnServers = len(coveredBy(v, a)) > 0

	for _, id := range a.UserIDs {
		if u, ok := v.Users.Get(id); ok {
			id = u.Name
		}
		out.Users = append(out.Users, id)
	}

	for _, id := range a.GroupIDs {
		if g, ok := v.Groups.Get(id); ok {
			id = g.Name
		}
		out.Groups = append(out.Groups, id)
	}

	return out
}

// coveredBy returns the listed objects of SEP sesam servers that a list covers.
func coveredBy(v *fsm.View, a *fsm.ACL) (all []*fsm.RemoteObject) {
	for _, id := range a.OnServers {
		m, ok := v.RemoteObjects.Get(id)
		if ok && m.Kind == fsm.KindOf(a.Noun) {
			all = append(all, m)
		}
	}

	return all
}

// ACLNoun defines access lists.
func ACLNoun() rest.Noun[fsm.ACL, ACL] {
	return rest.Noun[fsm.ACL, ACL]{
		Name:        "acls",
		Right:       fsm.GroupsRead,
		OperationID: "listACLs",
		Summary:     "List access lists",
		Table:       aclTable,
		Meta:        aclMeta,
		Show:        showACL,
		DefaultSort: "object",
		Filters: []listing.Filter[fsm.ACL]{
			{
				Name:          "kind",
				Summary:       "Kind of object",
				AllowedValues: fsm.ACLNouns(),
				Has:           func(a *fsm.ACL, key string) bool { return a.Noun == key },
			},
		},
		Orders: []listing.Order[fsm.ACL]{
			listing.ByComputedText("object", func(v *fsm.View, a *fsm.ACL) string {
				return showACL(nil, v, a).Object
			}),
			listing.ByCreation("", aclMeta),
			listing.ByChange(aclMeta),
		},
		Routes: []rest.Route{
			rest.Get("/v1/acls/{kind}/{object}", fsm.GroupsRead, "getACL",
				"Get the access list of an object", rest.Handle(getACL)),
			rest.Put("/v1/acls/{kind}/{object}", fsm.GroupsWrite, "putACL",
				"Set the access list of an object", rest.HandleJSON(putACL)),
			rest.Delete("/v1/acls/{kind}/{object}", fsm.GroupsWrite, "removeACL",
				"Delete the access list of an object; group rights alone then apply to it", rest.NoContent(removeACL)),
		},
	}
}

// objectInPath returns an id, a name or SERVER/NAME.
func objectInPath(c *rest.Call) string { return strings.TrimPrefix(c.PathParam("object"), "/") }

// selectVisible returns the objects that the request path means, unless the user may not see the first.
func selectVisible(c *rest.Call) (fsm.Selection, error) {
	s, err := c.View.Select(c.PathParam("kind"), objectInPath(c))
	if err != nil {
		return s, err
	}

	return s, c.MustSee(c.View.GuardsOfObject(s.Objects()[0]))
}

func getACL(c *rest.Call) (ACL, error) {
	s, err := selectVisible(c)
	if err != nil {
		return ACL{}, err
	}

	a, ok := c.View.ListOf(s)
	if !ok {
		return ACL{}, fsm.Errorf(fsm.NotFound, "%s/%s has no access list; group rights alone apply to it",
			s.Noun, cmp.Or(s.Own.Name, objectInPath(c)))
	}
	if err := c.MustSee(c.View.GuardsOf(a)); err != nil {
		return ACL{}, err
	}

	for _, o := range s.Objects() {
		other, _ := c.View.ACL(o)
		if !a.HasEntriesOf(other) && c.Sees(hiding.Guards{o}) {
			c.Notice(fmt.Sprintf("this is the list of %s; %s has another one, or none",
				c.View.ListedObject(a), nameOf(c, o)))
		}
	}

	return showWithServers(c, a, s), nil
}

func putACL(c *rest.Call, in *ACLInput) (ACL, error) {
	index, err := c.IfMatch()
	if err != nil {
		return ACL{}, err
	}

	cmd := &command.PutACL{
		Noun:    c.PathParam("kind"),
		Object:  objectInPath(c),
		IfIndex: index,
		IsFirst: c.Request.Header.Get("If-None-Match") == "*",
		Users:   in.Users,
		Groups:  in.Groups,
	}

	a, err := rest.ApplyAndGet(c, cmd, "access list", aclTable)
	if err != nil {
		return ACL{}, err
	}

	s, _ := c.View.Select(cmd.Noun, cmd.Object) // the command has found it
	noteMeaning(c, cmd.Object, s)

	return showWithServers(c, a, s), nil
}

func removeACL(c *rest.Call) error {
	index, err := c.IfMatch()
	if err != nil {
		return err
	}

	s, _ := c.View.Select(c.PathParam("kind"), objectInPath(c)) // the command refuses an unknown object
	noteMeaning(c, objectInPath(c), s)

	_, err = c.Apply(&command.RemoveACL{
		Noun:    c.PathParam("kind"),
		Object:  objectInPath(c),
		IfIndex: index,
	})

	return err
}
