package configapi

import (
	"maps"
	"slices"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/spec"
)

// links has an entry for each server. It maps the names of the server's objects to their ids there, with an optional
// mark: "7", "7 imported" or "7 local".
var links = &kind{
	section: "links",
	noun:    "links",
	key:     "server",
	form: formOf("", spec.Fields{
		{Name: "server", Value: ""},
		{Name: "groups", Value: map[string]string{}},
		{Name: "users", Value: map[string]string{}},
		{Name: "external_groups", Value: map[string]string{}},
	}),
	read: readLinks,
	plan: planLinks,
}

const (
	importedMark = "imported" // the cluster's user was made from this account
	localMark    = "local"
)

var linkFields = map[fsm.RemoteKind]string{
	fsm.ServerGroup:    "groups",
	fsm.ServerUser:     "users",
	fsm.ServerExternal: "external_groups",
}

// fileLink is a decision about an object of a server.
type fileLink struct{ name, remote, mark string }

func (l fileLink) String() string { return strings.TrimSpace(l.remote + " " + l.mark) }

// linkOf returns the present decision about an object. It is empty if there is none.
func linkOf(v *fsm.View, m *fsm.RemoteObject) fileLink {
	if l, ok := v.LinkTo(m); ok {
		u, isUser := v.Users.Get(l.Object)

		switch {
		case isUser && u.Origin != fsm.OriginCluster && importServer(v, u) == m.Server:
			return fileLink{m.Name, m.Remote, importedMark}
		case isUser || v.Groups.Has(l.Object) || m.Kind == fsm.ServerExternal:
			return fileLink{m.Name, m.Remote, ""}
		}
	}

	if own, _ := v.OwnLink(m); fsm.ValueOf(own).Local {
		return fileLink{m.Name, m.Remote, localMark}
	}

	return fileLink{}
}

// importServer returns the server from which another grid imports a user: the origin, unless the account there is
// gone, or would enable or disable the user.
func importServer(v *fsm.View, u *fsm.User) string {
	fits := func(server string) bool {
		m, ok := sesamsync.AccountOn(v.Tables, u, server)
		return ok && m.Facts.Enabled == u.Enabled
	}

	origin := fsm.ValueOf(findServer(v, u.Origin)).ID
	if fits(origin) {
		return origin
	}

	for _, a := range u.Accounts {
		if fits(a.Server) {
			return a.Server
		}
	}

	return origin
}

func readLinks(v *fsm.View) (all []object) {

	for s := range v.Servers.All() {
		o := object{"server": v.NodeName(s.ID)}
		for kind, field := range linkFields {
			decided := map[string]any{}
			for _, m := range sesamsync.RemoteObjectsOf(v.Tables, s.ID, kind) {
				l := linkOf(v, m)
				if l.remote != "" && !s.IsProtected(kind, m.Name) {
					decided[m.Name] = l.String()
				}
			}
			o[field] = decided
		}

		all = append(all, o)
	}

	return all
}

// links returns the decisions of an entry about one kind of object, sorted by name.
func (e *entry) links(kind fsm.RemoteKind) (all []fileLink) {
	values := asObject(e.fields[linkFields[kind]])
	for _, name := range slices.Sorted(maps.Keys(values)) {
		remote, mark, _ := strings.Cut(strings.TrimSpace(values.text(name)), " ")
		all = append(all, fileLink{name, remote, strings.TrimSpace(mark)})
	}

	return all
}

func checkLinks(e *entry) error {
	for _, kind := range slices.Sorted(maps.Keys(linkFields)) {
		for _, l := range e.links(kind) {
			isKnown := slices.Contains(linkPasses, linkPass{kind, l.mark})
			if !isKnown || slices.Contains([]string{"", localMark, importedMark}, l.remote) {
				return rest.Invalid(linkFields[kind], "%s needs its ID on the server, as in 7, \"7 local\" or, for "+
					"a user, \"7 imported\"; bcm server objects shows the IDs", l.name)
			}
		}
	}

	return nil
}
