package configapi

import (
	"maps"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// pairingPass selects the pairings that are made together.
type pairingPass struct {
	kind fsm.RemoteKind
	mark string
}

// pairingPasses is ordered so that accounts find their groups, and pairings their imported users.
var pairingPasses = []pairingPass{
	{fsm.ServerGroup, localMark}, {fsm.ServerGroup, ""},
	{fsm.ServerUser, importedMark}, {fsm.ServerUser, localMark}, {fsm.ServerUser, ""},
	{fsm.ServerExternal, localMark}, {fsm.ServerExternal, ""},
}

var pairingConsequences = map[pairingPass]string{
	{fsm.ServerGroup, ""}:          "members of these groups in the cluster get the groups' access on the server",
	{fsm.ServerUser, importedMark}: "these accounts become users without a password or rights in the grid",
	{fsm.ServerUser, ""}:           "these accounts lose their passwords, and the cluster's users get their access",
	{fsm.ServerUser, localMark}:    "disabling a user of the cluster doesn't end these accounts",
	{fsm.ServerExternal, ""}:       "these external groups get the cluster's groups on the server",
}

func planPairings(p *planner, k *kind, entries []*entry) {
	for _, e := range entries {
		change := newChange(k, e)
		p.note(change, change.explain(checkPairings(e)))
		if findServer(p.trial.View, change.Name) == nil {
			p.servers = append(p.servers, change.Name)
		}
	}

	for _, pass := range pairingPasses {
		if pass.kind == fsm.ServerUser {
			p.unimported = findUnimported(p.trial.View, entries)
		}

		for _, e := range entries {
			change := newChange(k, e)
			p.note(change, p.rehearsePairings(change, pass))
		}
	}
}

// newChange returns the update for an entry of a section about servers.
func newChange(k *kind, e *entry) *plannedChange {
	return &plannedChange{
		ObjectChange: ObjectChange{
			Action: updateAction,
			Kind:   k.noun,
			Name:   e.fields.text(k.key),
			Line:   e.line,
		},
		kind:  k,
		entry: e,
	}
}

// findUnimported returns the imported users of a file who have none of their pairings in the grid. A user of that name
// may be another person.
func findUnimported(v *fsm.View, entries []*entry) map[string]bool {
	imported, found := map[string]bool{}, map[string]bool{}
	for _, e := range entries {
		s := findServer(v, e.fields.text("server"))
		for _, l := range e.pairings(fsm.ServerUser) {
			if l.mark == importedMark {
				imported[fsm.FoldName(l.name)] = true
			}
			if l.mark != localMark && l.equals(presentPairing(v, s, fsm.ServerUser, l.name)) {
				found[fsm.FoldName(l.name)] = true
			}
		}
	}

	maps.DeleteFunc(imported, func(name string, _ bool) bool { return found[name] })
	return imported
}

// presentPairing is [pairingOf] for an object that may not exist, on a server that may be nil.
func presentPairing(v *fsm.View, s *fsm.SesamServer, kind fsm.RemoteKind, name string) filePairing {
	if m, ok := v.RemoteObject(fsm.ValueOf(s).ID, kind, name); ok {
		return pairingOf(v, m)
	}
	return filePairing{}
}

// equals ignores which account a user was imported from.
func (l filePairing) equals(other filePairing) bool {
	return l.remote == other.remote && (l.mark == localMark) == (other.mark == localMark)
}

func (p *planner) rehearsePairings(change *plannedChange, pass pairingPass) error {
	v, server := p.trial.View, change.Name
	s, cmd := findServer(v, server), &command.PairObjects{Kind: pass.kind, Local: pass.mark == localMark}

	for _, l := range change.entry.pairings(pass.kind) {
		if l.mark != pass.mark {
			continue
		}

		present := presentPairing(v, s, pass.kind, l.name)
		if l.equals(present) {
			continue
		}

		if condition := p.pairingCondition(server, pass.kind, l); condition != "" {
			p.wait(string(pass.kind)+" "+server+"/"+l.name, condition)
			p.servers = table.SortedSet(append(p.servers, server))
			continue
		}

		cmd.Objects = append(cmd.Objects, command.PairingTarget{Server: server, Name: l.name, Remote: l.remote})
		change.Fields = append(change.Fields,
			rest.FieldChange{Field: pairingFields[pass.kind] + "." + l.name, Old: present.String(), New: l.String()})
	}

	if len(cmd.Objects) == 0 {
		return nil
	}
	if text := pairingConsequences[pass]; text != "" {
		change.Consequences = []string{text}
	}

	change.command = func(*fsm.View) fsm.Command { return cmd }
	p.changes = append(p.changes, change)

	return change.explain(change.run(p.trial, nil))
}

// pairingCondition returns what a pairing has to wait for, or "".
func (p *planner) pairingCondition(server string, kind fsm.RemoteKind, l filePairing) string {
	v := p.trial.View
	s := findServer(v, server)
	m, isListed := v.RemoteObject(fsm.ValueOf(s).ID, kind, l.name)
	exists := sesamsync.ObjectNamedLike(v.Tables, kind, l.name) != ""
	isUnimported := kind == fsm.ServerUser && p.unimported[fsm.FoldName(l.name)]

	switch {
	case s == nil:
		return serverAdded(server)
	case s.Disabled:
		return server + " is enabled"
	case !isListed:
		return server + " lists them"
	case m.Remote != l.remote:
		return "you have checked and corrected their IDs, which differ on " + server
	case l.mark != localMark && isSecondSpelling(v, m):
		return "you have renamed them, since another name on " + server + " differs only in case"
	case l.mark == localMark, l.mark == importedMark && !exists:
		return ""
	case isUnimported && exists:
		return "you have decided about the cluster's namesakes with bcm server sync resolve"
	case isUnimported:
		return usersImported
	case !exists:
		return objectsCreated
	}

	return ""
}

// isSecondSpelling reports whether a server has a name twice, and the cluster's object belongs to the other one.
func isSecondSpelling(v *fsm.View, m *fsm.RemoteObject) bool {
	_, _, ours := sesamsync.WantedObject(v.Tables, m.Kind, m.Name)
	for twin := range model.Namesakes(v, m.Kind, m.Name) {
		if twin.Server == m.Server && ours.Name != m.Name && (twin.Name == ours.Name || twin.Name < m.Name) {
			return true
		}
	}

	return false
}
