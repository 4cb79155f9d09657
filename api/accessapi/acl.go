package accessapi

import (
	"cmp"
	"strings"

	"bcm/api/listing"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// ACL is the access list of one object.
type ACL struct {
	rest.Meta

	// Kind of the object: clients, tasks, schedules or repositories
	Kind string `json:"kind"`

	// Name of the object
	Object string `json:"object"`

	// Names of the users with access
	Users []string `json:"users"`

	// Names of the groups with access
	Groups []string `json:"groups"`

	// Whether a SEP sesam server has an object of this name. The list does not hide it from that server's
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
		Object: a.Object,
		Users:  []string{},
		Groups: []string{},
	}
	if o, err := v.NamedObject(a.Noun, a.Object); err == nil {
		out.Object, out.OnServers = o.Name, isOnServers(v, o)
	}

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

// isOnServers reports whether a SEP sesam server has an object of the same kind and name.
func isOnServers(v *fsm.View, o fsm.ObjectRef) bool {
	for range sesamsync.RemoteObjectsNamed(v.Tables, fsm.RemoteKind(strings.TrimSuffix(o.Noun, "s")), o.Name) {
		return true
	}
	return false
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

// aclInPath returns the access list of the object in the request path.
func aclInPath(c *rest.Call) (*fsm.ACL, error) {
	o, err := c.View.NamedObject(c.PathParam("kind"), c.PathParam("object"))
	if err != nil {
		return nil, err
	}
	if err := c.MustSee(c.View.GuardsOfObject(o)); err != nil {
		return nil, err
	}

	a, ok := c.View.ACL(o)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "%s/%s has no access list; group rights alone apply to it", o.Noun, o.Name)
	}

	return a, nil
}

func getACL(c *rest.Call) (ACL, error) {
	a, err := aclInPath(c)
	if err != nil {
		return ACL{}, err
	}
	return showWithServers(c, a), nil
}

func putACL(c *rest.Call, in *ACLInput) (ACL, error) {
	index, err := c.IfMatch()
	if err == nil && c.PathParam("kind") == fsm.ClientSchema.Name {
		err = rest.ExplainRemote(c, fsm.ServerClient, c.PathParam("object"))
	}
	if err != nil {
		return ACL{}, err
	}

	cmd := &command.PutACL{
		Noun:    c.PathParam("kind"),
		Object:  c.PathParam("object"),
		IfIndex: index,
		IsFirst: c.Request.Header.Get("If-None-Match") == "*",
		Users:   in.Users,
		Groups:  in.Groups,
	}
	machine.ClearNewerFields(c.View, cmd)

	if err := checkKeepsServerEntries(c); err != nil {
		return ACL{}, err
	}

	a, err := rest.ApplyAndGet(c, cmd, "access list", aclTable)
	if err != nil {
		return ACL{}, err
	}

	return showWithServers(c, a), nil
}

// checkKeepsServerEntries refuses a list during an upgrade, if older formats would replace a server's own entries.
func checkKeepsServerEntries(c *rest.Call) error {
	v := c.View
	if v.Version() >= fsm.LinksSince {
		return nil
	}

	o, err := v.NamedObject(c.PathParam("kind"), c.PathParam("object"))
	if err != nil {
		return err
	}

	server := sesamsync.ServerWithOwnEntries(v.Tables, o)
	if server == "" {
		return nil
	}

	awaited := v.AbsentManager()
	if m := v.OutdatedManager(fsm.LinksSince); m != nil {
		awaited = m.Name
	}

	return fsm.Errorf(fsm.Conflict, "this list would replace entries that were made on %s, such as denials; "+
		"first finish the upgrade, which waits for manager %s", server, cmp.Or(awaited, c.Name))
}

func removeACL(c *rest.Call) error {
	index, err := c.IfMatch()
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveACL{
		Noun:    c.PathParam("kind"),
		Object:  c.PathParam("object"),
		IfIndex: index,
	})

	return err
}
