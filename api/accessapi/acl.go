package accessapi

import (
	"fmt"
	"slices"
	"strings"

	"bcm/api/listing"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/command/accesscmd"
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
}

// ACLInput sets the users and groups of an access list.
type ACLInput struct {
	// Ids or names of users
	Users []string `json:"users,omitempty"`

	// Ids or names of groups
	Groups []string `json:"groups,omitempty"`
}

func aclTable(v *fsm.View) fsm.Table[access.ACL] { return v.ACLs }
func aclMeta(a *access.ACL) *fsm.Meta            { return &a.Meta }

func showACL(_ *rest.API, v *fsm.View, a *access.ACL) ACL {
	out := ACL{
		Meta:   rest.MetaOf(&a.Meta),
		Kind:   a.Noun,
		Object: a.Object,
		Users:  []string{},
		Groups: []string{},
	}
	if o, err := v.NamedObject(a.Noun, a.Object); err == nil {
		out.Object = o.Name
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

// ACLNoun defines access lists.
func ACLNoun() rest.Noun[access.ACL, ACL] {
	return rest.Noun[access.ACL, ACL]{
		Name:        "acls",
		Right:       access.GroupsRead,
		OperationID: "listACLs",
		Summary:     "List access lists",
		Table:       aclTable,
		Meta:        aclMeta,
		Show:        showACL,
		Sort:        "object",
		Filters: []listing.Filter[access.ACL]{
			{
				Name:    "kind",
				Summary: "Kind of object",
				Known:   access.Listable(),
				Has:     func(a *access.ACL, key string) bool { return a.Noun == key },
			},
		},
		Orders: []listing.Order[access.ACL]{
			listing.ByText("object", func(v *fsm.View, a *access.ACL) string { return showACL(nil, v, a).Object }),
			listing.ByCreation("", aclMeta),
			listing.ByChange(aclMeta),
		},
		Routes: []rest.Route{
			rest.Get("/v1/acls/{kind}/{object}", access.GroupsRead, "getACL",
				"Get the access list of an object", rest.Handle(getACL)),
			rest.Put("/v1/acls/{kind}/{object}", access.GroupsWrite, "putACL",
				"Set the access list of an object", rest.HandleJSON(putACL)),
			rest.Delete("/v1/acls/{kind}/{object}", access.GroupsWrite, "removeACL",
				"Delete the access list of an object; group rights alone then apply to it", rest.NoContent(removeACL)),
		},
	}
}

// listed returns the access list of the object in the request path.
func listed(c *rest.Call) (*access.ACL, error) {
	o, err := c.View.NamedObject(c.PathParam("kind"), c.PathParam("object"))
	if err != nil {
		return nil, err
	}
	if err := c.MustSee(c.View.Guards(o)); err != nil {
		return nil, err
	}

	a, ok := c.View.ACL(o)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "%s/%s has no access list; group rights alone apply to it", o.Noun, o.Name)
	}

	return a, nil
}

func getACL(c *rest.Call) (ACL, error) {
	a, err := listed(c)
	if err != nil {
		return ACL{}, err
	}
	return showACL(c.API, c.View, a), nil
}

func putACL(c *rest.Call, in *ACLInput) (ACL, error) {
	index, err := c.IfMatch()
	if err != nil {
		return ACL{}, err
	}

	a, err := rest.ApplyAndGet(c, &accesscmd.PutACL{
		Noun:    c.PathParam("kind"),
		Object:  c.PathParam("object"),
		IfIndex: index,
		Users:   in.Users,
		Groups:  in.Groups,
	}, "access list", aclTable)
	if err != nil {
		return ACL{}, err
	}

	return showACL(c.API, c.View, a), nil
}

func removeACL(c *rest.Call) error {
	index, err := c.IfMatch()
	if err != nil {
		return err
	}

	_, err = c.Apply(&accesscmd.RemoveACL{
		Noun:    c.PathParam("kind"),
		Object:  c.PathParam("object"),
		IfIndex: index,
	})

	return err
}

// Explanation says whether a user has a right, and which groups grant it.
type Explanation struct {
	User  string `json:"user"`
	Right string `json:"right"`

	// The object that was checked; without an access list, a right applies to all objects
	Object string `json:"object"`

	Allowed bool `json:"allowed"`

	// Names of the user's groups that grant the right
	Groups []string `json:"groups"`

	// Names of other groups that grant the right
	Others []string `json:"others"`

	// The explanation as a sentence
	Text string `json:"text"`
}

// maxObject is the maximum length of an object name in a query.
const maxObject = 256

// AccessArea defines the explanation of rights.
func AccessArea() rest.Area {
	about := []rest.Param{
		{
			Name:    "user",
			Kind:    "string",
			Summary: "User id or name; default: the current user",
		},
		{
			Name:    "right",
			Kind:    "string",
			Summary: "Right to check, such as backups:run",
		},
		{
			Name:    "object",
			Kind:    "string",
			Summary: "Object to check, such as tasks/web; default: any object without an access list",
		},
	}

	return rest.Area{
		rest.Get("/v1/access/explain", access.Self, "explainAccess",
			"Explain why a user may or may not do something", rest.Handle(explainAccess), about...).
			Requires(
				"right"),
	}
}

// explainAccess returns which groups grant a user a right. All users may ask about themselves.
func explainAccess(c *rest.Call) (Explanation, error) {
	user := c.User
	ref := c.Query.Get("user")
	if ref != "" && ref != user.Name && ref != user.ID {
		if err := c.Access.Need(access.UsersRead, "user "+ref); err != nil {
			return Explanation{}, err
		}

		var err error
		if user, err = rest.Find(c.View.Users, "user", ref); err != nil {
			return Explanation{}, err
		}
	}

	right := access.Right(c.Query.Get("right"))
	object := c.Query.Get("object")
	if right != access.Self && !slices.Contains(access.Rights(), right) {
		return Explanation{}, rest.Invalid("right", "%q is not one of %s",
			right, strings.Join(rest.Strings(access.Rights()), ", "))
	}
	if len(object) > maxObject {
		return Explanation{}, rest.Invalid("object", "must have at most %d bytes", maxObject)
	}

	x := explain(c.View, user, right, object).listed(c.View, user)
	x.Text = c.Filter().Redact(x.Text, c.RequestText())

	return x, nil
}

// listed applies the access lists of the object to the explanation.
func (x Explanation) listed(v *fsm.View, u *access.User) Explanation {
	noun, ref, _ := strings.Cut(x.Object, "/")
	var guards []audit.Object
	b, ok := v.Backups.Get(ref)
	if ok && noun == "backups" {
		guards = v.GuardsOf(b)
	} else if o, err := v.NamedObject(noun, ref); err == nil {
		guards = v.Guards(o)
	}

	a := v.BlockingACL(u, guards...)
	if a != nil && x.Allowed {
		x.Allowed = false
		x.Text += fmt.Sprintf(", but may not: %v", v.DeniedBy(u, a))
	}

	return x
}

func explain(v *fsm.View, u *access.User, right access.Right, object string) Explanation {
	x := Explanation{
		User:    u.Name,
		Right:   string(right),
		Object:  object,
		Allowed: v.Access(u).May(right),
		Groups:  []string{},
		Others:  []string{},
	}

	for g := range v.Groups.All() {
		switch gives := slices.Contains(g.Rights, access.All) || slices.Contains(g.Rights, right); {
		case gives && slices.Contains(u.Groups, g.ID):
			x.Groups = append(x.Groups, g.Name)
		case gives:
			x.Others = append(x.Others, g.Name)
		}
	}

	what := x.Right
	if object != "" {
		what += " on " + object
	}

	switch {
	case !u.Enabled:
		x.Text = fmt.Sprintf("%s may not: the user is disabled", u.Name)
	case right == access.Self:
		x.Text = fmt.Sprintf("%s may: everybody who is logged in has the right %s", u.Name, what)
	case x.Allowed:
		x.Text = fmt.Sprintf("%s has the right %s from %s", u.Name, what, strings.Join(x.Groups, ", "))
	case len(u.Groups) == 0:
		x.Text = fmt.Sprintf("%s lacks the right %s: the user is in no group", u.Name, what)
	default:
		x.Text = fmt.Sprintf("%s lacks the right %s, which %s would give", u.Name, what, strings.Join(x.Others, ", "))
	}

	return x
}
