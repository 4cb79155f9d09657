package accessapi

import (
	"fmt"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// Explanation says whether a user has a right, and which groups grant it.
type Explanation struct {
	User  string `json:"user"`
	Right string `json:"right"`

	// The object that was checked; without an access list, a right applies to all objects
	Object string `json:"object"`

	Allowed bool `json:"allowed"`

	// Names of the user's groups that grant the right
	Groups []string `json:"groups"`

	// Names of other enabled groups that grant the right
	Others []string `json:"others"`

	// Names of the user's disabled groups that would grant the right, or access to the object
	Disabled []string `json:"disabled"`

	// The explanation as a sentence
	Text string `json:"text"`
}

// maxObjectName is the maximum length of an object name in a query.
const maxObjectName = 256

// AccessArea defines the route that explains a user's rights.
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
		rest.Get("/v1/access/explain", fsm.SelfRight, "explainAccess",
			"Explain why a user may or may not do something", rest.Handle(explainAccess), about...).
			Requires("right"),
	}
}

// explainAccess returns which groups grant a user a right. All users may ask about themselves.
func explainAccess(c *rest.Call) (Explanation, error) {
	user, _ := c.View.Users.Get(c.User.ID) // whatever the token of this request may do
	ref := c.Query.Get("user")
	if ref != "" && ref != user.Name && ref != user.ID {
		if err := c.Access.Need(fsm.UsersRead, "user "+ref); err != nil {
			return Explanation{}, err
		}

		var err error
		if user, err = rest.Find(c.View.Users, "user", ref); err != nil {
			return Explanation{}, err
		}
	}

	right := fsm.Right(c.Query.Get("right"))
	object := c.Query.Get("object")
	if right != fsm.SelfRight && right != fsm.BackupsDownload && !slices.Contains(fsm.Rights(), right) {
		return Explanation{}, rest.Invalid("right", "%q is not one of %s",
			right, strings.Join(rest.Strings(fsm.Rights()), ", "))
	}
	if len(object) > maxObjectName {
		return Explanation{}, rest.Invalid("object", "must have at most %d bytes", maxObjectName)
	}

	x := explainRight(c.View, user, right, object).withLimits(c, user).withAccessLists(c.View, user)
	x = x.withDenials(c.View, user)
	x.Text = c.Filter().Redact(x.Text, c.RequestText())

	return x, nil
}

// guardsOf returns the objects that decide who may use an object such as tasks/web, or all that a bare name means.
func guardsOf(v *fsm.View, object string) []fsm.ObjectRef {
	if guards := guardsOfOne(v, object); guards != nil {
		return guards
	}

	noun, ref, _ := strings.Cut(object, "/")
	s, err := v.Select(noun, ref)
	if err != nil && noun == v.Clients.Name() {
		return v.GuardsOf(&fsm.RemoteObject{Kind: fsm.ServerClient, Observed: fsm.Observed{Name: ref}})
	}

	var guards []fsm.ObjectRef
	for _, o := range s.Objects() {
		guards = append(guards, v.GuardsOfObject(o)...)
	}

	return guards
}

// guardsOfOne is [guardsOf] for a name that means a single object. It returns nil for others.
func guardsOfOne(v *fsm.View, object string) []fsm.ObjectRef {
	noun, ref, _ := strings.Cut(object, "/")
	b, ok := v.Backups.Get(ref)
	if ok && noun == v.Backups.Name() {
		return v.GuardsOf(b)
	}
	if o, err := v.NamedObject(noun, ref); err == nil {
		return v.GuardsOfObject(o)
	}
	if m := model.FindQualified(v, fsm.RemoteKind(strings.TrimSuffix(noun, "s")), ref); m != nil {
		return v.GuardsOf(m)
	}
	if m, ok := v.RemoteObjects.Get(ref); ok {
		return v.GuardsOf(m)
	}

	return nil
}

// withLimits names the rules of the groups that give the right only for some clients.
func (x Explanation) withLimits(c *rest.Call, u *fsm.User) Explanation {
	v := c.View
	if !x.Allowed || v.Access(u).MayForAll(fsm.Right(x.Right)) {
		return x
	}

	var rules, giving []string
	for _, name := range x.Groups {
		g, _ := v.Groups.Named(name)
		if v.InScope(fsm.Scope{{g.Limit.Clients}}, guardsOf(v, x.Object)...) {
			giving = append(giving, name)
		}

		limit := showLimit(v, g.Limit)
		limit.redact(c)
		rules = append(rules, name+" is for "+limit.describe())
	}

	x.Allowed, x.Groups = len(giving) > 0, model.List(giving)
	if !x.Allowed {
		x.Text = fmt.Sprintf("%s has the right %s, but not on %s", u.Name, x.Right, x.Object)
	}

	x.Text += ": " + strings.Join(rules, "; ")

	return x
}

// withAccessLists applies the access lists of the object to the explanation.
func (x Explanation) withAccessLists(v *fsm.View, u *fsm.User) Explanation {
	a := v.BlockingACL(u, guardsOf(v, x.Object)...)
	if a != nil && x.Allowed {
		x.Allowed = false
		x.Text += fmt.Sprintf(", but may not: %v", v.DeniedBy(u, a))
		x.Disabled = disabledGroups(v, u, func(g *fsm.Group) bool {
			return g.Rank >= fsm.ACLExemptRank || slices.Contains(a.GroupIDs, g.ID)
		})
		if len(x.Disabled) > 0 {
			x.Text += "; disabled groups would give access: " + strings.Join(x.Disabled, ", ")
		}
	}

	return x
}

// withDenials applies the lists of SEP sesam servers. A bare name stands for the objects of all servers and that of
// the cluster, and is allowed if one of them is.
func (x Explanation) withDenials(v *fsm.View, u *fsm.User) Explanation {
	if !x.Allowed {
		return x
	}
	if err := v.CheckDenials(u, guardsOfOne(v, x.Object)...); err != nil {
		x.Allowed, x.Text = false, fmt.Sprintf("%s, but may not: %v", x.Text, err)
		return x
	}

	var denying []string
	_, err := v.ObjectOfServerACL(x.Object)
	isOpen, denials := err == nil, v.DenialsOf(u)

	for s := range v.Servers.All() {
		m, ok := v.ObjectOfList(s.ID, x.Object)
		if ok && v.DenyingServer(denials, v.GuardsOf(m)...) != "" {
			denying = append(denying, v.NodeName(s.ID))
		} else if ok {
			isOpen = true
		}
	}

	if len(denying) > 0 {
		x.Allowed, x.Text = isOpen, x.Text+", but an access list denies it on "+strings.Join(denying, ", ")
	}

	return x
}

// disabledGroups returns the names of a user's disabled groups that would help.
func disabledGroups(v *fsm.View, u *fsm.User, helps func(*fsm.Group) bool) []string {
	names := []string{}
	for _, id := range u.Groups {
		g, ok := v.Groups.Get(id)
		if ok && g.Disabled && helps(g) {
			names = append(names, g.Name)
		}
	}

	return names
}

func explainRight(v *fsm.View, u *fsm.User, right fsm.Right, object string) Explanation {
	gives := func(g *fsm.Group) bool { return g.Gives(right) }
	x := Explanation{
		User:     u.Name,
		Right:    string(right),
		Object:   object,
		Allowed:  v.Access(u).May(right),
		Groups:   []string{},
		Others:   []string{},
		Disabled: disabledGroups(v, u, gives),
	}

	for g := range v.Groups.All() {
		switch {
		case g.Disabled || !gives(g):
		case slices.Contains(u.Groups, g.ID):
			x.Groups = append(x.Groups, g.Name)
		default:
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
	case u.Suspended != nil:
		x.Text = fmt.Sprintf("%s may not: the user is suspended, because %s", u.Name, u.Suspended.Reason)
	case right == fsm.SelfRight:
		x.Text = fmt.Sprintf("%s may: everybody who is logged in has the right %s", u.Name, what)
	case x.Allowed:
		x.Text = fmt.Sprintf("%s has the right %s from %s", u.Name, what, strings.Join(x.Groups, ", "))
	case len(x.Disabled) > 0:
		x.Text = fmt.Sprintf("%s lacks the right %s; disabled groups would give it: %s",
			u.Name, what, strings.Join(x.Disabled, ", "))
	case len(u.Groups) == 0:
		x.Text = fmt.Sprintf("%s lacks the right %s: the user is in no group", u.Name, what)
	default:
		x.Text = fmt.Sprintf("%s lacks the right %s, which %s would give", u.Name, what, strings.Join(x.Others, ", "))
	}

	return x
}
