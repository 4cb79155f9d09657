package fsm

import (
	"slices"
	"strings"
)

// AccessRights is what a user may do now: the rights of all enabled groups of the user, and the
// highest of their ranks. A limited token narrows the rights.
type AccessRights struct {
	User   string
	Groups []string
	Rights []Right
	Rank   int

	NoDownload bool // backups:restore doesn't include downloads

	groups  []*Group
	request request
	clients map[Right][]*ClientSet // the rights that only limited groups give
}

// request says how a user acts.
type request struct {
	token   *Token // nil if it is unknown
	purpose Right
}

// Acting returns the user in a request that needs a right. token may be nil. The rights and the scope of the
// result follow from both. It must not be stored.
func (u *User) Acting(token *Token, purpose Right) *User {
	acting := *u
	acting.request = request{token, purpose}

	return &acting
}

// ActingFor is [User.Acting] with the same token.
func (u *User) ActingFor(purpose Right) *User { return u.Acting(u.request.token, purpose) }

// Access returns what u may do in this state. A disabled or suspended user has no rights, and a disabled
// group gives none.
func (t *Tables) Access(u *User) AccessRights {
	isDisabled := func(id string) bool {
		g, ok := t.Groups.Find(id)
		return ok && g.Disabled
	}

	groups := u.Groups
	if slices.ContainsFunc(groups, isDisabled) {
		groups = slices.DeleteFunc(slices.Clone(groups), isDisabled)
	}
	if !u.IsActive() {
		return AccessRights{User: u.Name, Groups: groups}
	}

	a := t.accessThrough(u, groups)
	switch token := u.request.token; {
	case token.IsLimited():
		a.Rights = append(slices.DeleteFunc(Rights(), func(r Right) bool {
			return !a.May(r) || !token.permits(r)
		}), SelfRight)
		a.NoDownload = a.NoDownload || token.Limit.NoDownload
	case t.MustEnrol(u, token):
		a.Rights = []Right{SelfRight}
	}

	return a
}

// AccessIfEnabled returns what u could do if the user and all their groups were enabled. It decides
// who may manage the user, because whoever takes over the account would get all that later.
func (t *Tables) AccessIfEnabled(u *User) AccessRights { return t.accessThrough(u, u.Groups) }

func (t *Tables) accessThrough(u *User, ids []string) AccessRights {
	var groups []*Group
	for _, id := range ids {
		if g, ok := t.Groups.Find(id); ok {
			groups = append(groups, g)
		}
	}

	a := AccessOf(groups...)
	a.User = u.Name
	a.Groups = ids
	a.request = u.request
	a.groups = groups

	return a
}

// AccessOf returns what some groups give together.
func AccessOf(groups ...*Group) AccessRights {
	a := AccessRights{Rights: []Right{SelfRight}}
	for _, g := range groups {
		a.Rank = max(a.Rank, g.Rank)
		for _, r := range g.Rights {
			if !slices.Contains(a.Rights, r) {
				a.Rights = append(a.Rights, r)
			}
		}
	}

	if !slices.ContainsFunc(groups, func(g *Group) bool { return g.Limit != Limit{} }) {
		return a
	}

	a.clients = make(map[Right][]*ClientSet)
	for _, r := range append(ClientRights(), BackupsDownload) {
		var sets []*ClientSet
		for _, g := range groups {
			if g.Gives(r) {
				sets = append(sets, g.Limit.Clients)
			}
		}

		if len(sets) > 0 && !slices.Contains(sets, nil) {
			a.clients[r] = sets
		}
	}

	a.NoDownload = !slices.ContainsFunc(groups, func(g *Group) bool { return g.Gives(BackupsDownload) })

	return a
}

// May reports whether the user has the right, for all clients or for some.
func (a AccessRights) May(r Right) bool {
	if r == BackupsDownload {
		return a.May(BackupsRestore) && !a.NoDownload
	}

	return slices.Contains(a.Rights, AllRights) || slices.Contains(a.Rights, r)
}

// MayForAll reports whether the user has the right for all clients.
func (a AccessRights) MayForAll(r Right) bool { return a.May(r) && a.scopeOf(r) == nil }

// Scope returns the clients that the request may concern. A request that needs no right, such as that for
// the alerts, may only concern those for which the user has all of their rights to read.
func (a AccessRights) Scope() (s Scope) {
	if a.request.purpose != SelfRight && a.request.purpose != "" {
		return a.scopeOf(a.request.purpose)
	}

	for _, r := range readRights() {
		s = append(s, a.scopeOf(r)...)
	}

	return s
}

func (a AccessRights) scopeOf(r Right) (s Scope) {
	if sets := a.clients[r]; sets != nil {
		s = append(s, sets)
	}
	token := a.request.token
	if token != nil && token.Limit.Clients != nil {
		s = append(s, []*ClientSet{token.Limit.Clients})
	}

	return s
}

// Lacks returns a right that others have and the user doesn't, or only for other clients; "" if there is
// none.
func (a AccessRights) Lacks(others AccessRights) Right {
	wanted := others.Rights
	if others.May(BackupsDownload) {
		wanted = append(slices.Clip(wanted), BackupsDownload)
	}

	for _, r := range wanted {
		isWider := func(set *ClientSet) bool { return !slices.ContainsFunc(a.clients[r], set.Equal) }
		theirs := others.clients[r]
		if !a.May(r) || a.clients[r] != nil && (theirs == nil || slices.ContainsFunc(theirs, isWider)) {
			return r
		}
	}

	return ""
}

// Need returns an error when the user lacks the right. The error names the right and the
// object.
func (a AccessRights) Need(r Right, object string) error {
	if a.May(r) {
		return nil
	}
	if object != "" {
		object = " on " + object
	}

	switch token := a.request.token; {
	case r == BackupsDownload && a.May(BackupsRestore):
		return Errorf(Denied, "user %s may restore files, but not download them", a.User)
	case token.IsLimited():
		return Errorf(Denied, "user %s needs the right %s%s, which the limited token %s doesn't have",
			a.User, r, object, token.ID)
	}

	return Errorf(Denied, "user %s needs the right %s%s, which none of the groups %s gives",
		a.User, r, object, a.GroupNames())
}

// WhyNot says for a message what fails to give a right.
func (a AccessRights) WhyNot() string {
	if token := a.request.token; token.IsLimited() {
		return "the limited token " + token.ID + " doesn't have it"
	}

	return "none of the groups " + a.GroupNames() + " gives it"
}

// GroupNames lists the groups for a message.
func (a AccessRights) GroupNames() string {
	if a.groups == nil {
		return JoinOrNone(a.Groups)
	}

	var names []string
	for _, g := range a.groups {
		names = append(names, g.Name)
	}

	return JoinOrNone(names)
}

// NeedAllClients returns an error if the request is limited to some clients. what can't be limited.
func (a AccessRights) NeedAllClients(what string) error {
	if a.Scope() == nil {
		return nil
	}

	return Errorf(Denied, "user %s is limited to some clients, and %s would reach all of them", a.User, what)
}

// NeedWholeAccount returns an error if the request comes with a limited token.
func (a AccessRights) NeedWholeAccount(action string) error {
	if token := a.request.token; token.IsLimited() {
		return Errorf(Denied, "the limited token %s can't %s; log in for that", token.ID, action)
	}

	return nil
}

// NeedClusterAccount returns an error when the user may not act on a server under the cluster's
// account, which may change the server's users too.
func (a AccessRights) NeedClusterAccount(server string) error {
	if err := a.Need(NodesWrite, "node "+server); err != nil {
		return err
	}
	return a.Need(UsersWrite, "node "+server+" (the account of the cluster there may change users too)")
}

// JoinOrNone joins names with commas. It returns "(none)" for an empty list.
func JoinOrNone(names []string) string {
	if len(names) == 0 {
		return "(none)"
	}
	return strings.Join(names, ", ")
}
