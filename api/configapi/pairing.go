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

// pairings has an entry for each server. It maps the names of the server's objects to their ids there, with an optional
// mark: "7", "7 imported" or "7 local".
var pairings = &kind{
	section: "links",
	noun:    "links",
	key:     "server",
	form: formOf("", spec.Fields{
		{Name: "server", Value: ""},
		{Name: "groups", Value: map[string]string{}},
		{Name: "users", Value: map[string]string{}},
		{Name: "external_groups", Value: map[string]string{}},
	}),
	read: readPairings,
	plan: planPairings,
}

const (
	importedMark = "imported" // the cluster's user was made from this account
	localMark    = "local"
)

var pairingFields = map[fsm.RemoteKind]string{
	fsm.ServerGroup:    "groups",
	fsm.ServerUser:     "users",
	fsm.ServerExternal: "external_groups",
}

// filePairing is a decision about an object of a server.
type filePairing struct{ name, remote, mark string }

func (l filePairing) String() string { return strings.TrimSpace(l.remote + " " + l.mark) }

// pairingOf returns the present decision about an object. It is empty if there is none.
func pairingOf(v *fsm.View, m *fsm.RemoteObject) filePairing {
	if l, ok := v.PairingTo(m); ok {
		u, isUser := v.Users.Get(l.Object)

		switch {
		case isUser && u.Origin != fsm.OriginCluster && importServer(v, u) == m.Server:
			return filePairing{m.Name, m.Remote, importedMark}
		case isUser || v.Groups.Has(l.Object) || m.Kind == fsm.ServerExternal:
			return filePairing{m.Name, m.Remote, ""}
		}
	}

	if own, _ := v.OwnPairing(m); fsm.ValueOf(own).Local {
		return filePairing{m.Name, m.Remote, localMark}
	}

	return filePairing{}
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

func readPairings(v *fsm.View) (all []object) {

	for s := range v.Servers.All() {
		o := object{"server": v.NodeName(s.ID)}
		for kind, field := range pairingFields {
			decided := map[string]any{}
			for _, m := range sesamsync.RemoteObjectsOf(v.Tables, s.ID, kind) {
				l := pairingOf(v, m)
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

// pairings returns the decisions of an entry about one kind of object, sorted by name.
func (e *entry) pairings(kind fsm.RemoteKind) (all []filePairing) {
	values := asObject(e.fields[pairingFields[kind]])
	for _, name := range slices.Sorted(maps.Keys(values)) {
		remote, mark, _ := strings.Cut(strings.TrimSpace(values.text(name)), " ")
		all = append(all, filePairing{name, remote, strings.TrimSpace(mark)})
	}

	return all
}

func checkPairings(e *entry) error {
	for _, kind := range slices.Sorted(maps.Keys(pairingFields)) {
		for _, l := range e.pairings(kind) {
			isKnown := slices.Contains(pairingPasses, pairingPass{kind, l.mark})
			if !isKnown || slices.Contains([]string{"", localMark, importedMark}, l.remote) {
				return rest.Invalid(pairingFields[kind], "%s needs its ID on the server, as in 7, \"7 local\" or, for "+
					"a user, \"7 imported\"; bcm server objects shows the IDs", l.name)
			}
		}
	}

	return nil
}
