package sesamapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// TakeOverPreview has the effects of managing a server with take_over.
type TakeOverPreview struct {
	// Changes of access, such as new accounts; gains first
	People []preview.AccessChange `json:"people"`

	// Users and groups that the cluster would import
	Imports []TakeOverImport `json:"imports"`

	// Objects that would stay as they are until a person decides
	Conflicts []TakeOverConflict `json:"conflicts"`

	// The reason why the take-over would be refused; the lists are empty then
	Error string `json:"error,omitempty"`
}

// TakeOverImport is an object that a take-over adds to the cluster.
type TakeOverImport struct {
	Kind string `json:"kind"`
	Name string `json:"name"`

	// Its state on the server, in words
	Summary string `json:"summary"`

	// Warning that a user of this name was removed from the cluster
	Note string `json:"note,omitempty"`
}

// TakeOverConflict is an object that waits for a person after a take-over.
type TakeOverConflict struct {
	Kind string `json:"kind"`
	Name string `json:"name"`

	Hold
}

func previewTakeOver(c *rest.Call, s *fsm.SesamServer) *TakeOverPreview {
	out := &TakeOverPreview{
		People:    []preview.AccessChange{},
		Imports:   []TakeOverImport{},
		Conflicts: []TakeOverConflict{},
	}

	trial := c.Rehearsal()
	if _, err := trial.Apply(&command.UpdateServer{ID: s.ID, Mode: new(fsm.Managed), TakeOver: true}); err != nil {
		out.Error = err.Error()
		return out
	}

	out.People = append(out.People, preview.Between(c, c.View, trial.View)...)
	out.addImports(c.View, trial.View, s)
	out.addConflicts(trial, s.ID)

	return out
}

func (p *TakeOverPreview) addImports(before, after *fsm.View, s *fsm.SesamServer) {
	removed := removedUsers(before)
	for _, m := range importable(before, s) {
		if sesamsync.IsUndecided(after.Tables, s, m) { // its twin in another case was imported first
			continue
		}

		one := TakeOverImport{Kind: string(m.Kind), Name: m.Name, Summary: m.Facts.Summary()}
		if m.Kind == fsm.ServerGroup {
			one.Summary, _, _ = strings.Cut(one.Summary, ",")
		}
		if m.Facts.HasRoles {
			one.Summary += ", roles " + cmp.Or(strings.Join(m.Facts.Roles, ", "), "(none)")
		}
		if m.Kind == fsm.ServerUser && removed[fsm.FoldName(m.Name)] {
			one.Note = "a user of this name was removed from the cluster; if it is the same person, remove them again"
		}

		p.Imports = append(p.Imports, one)
	}
}

func (p *TakeOverPreview) addConflicts(trial *rest.Call, server string) {
	s, _ := trial.View.Servers.Get(server)
	isListed := make(map[TakeOverConflict]bool)
	add := func(kind fsm.RemoteKind, name string, held fsm.HoldReason) {
		one := TakeOverConflict{string(kind), name, showHold(held)}
		if held != "" && !isListed[one] && seesRemoteObject(trial, server, kind, name) {
			p.Conflicts, isListed[one] = append(p.Conflicts, one), true
		}
	}

	for _, m := range peopleOf(trial.View, s) {
		if sesamsync.IsUndecided(trial.View.Tables, s, m) {
			add(m.Kind, m.Name, fsm.HeldUnpaired)
		}
	}

	for _, step := range sesamsync.Differences(trial.View, s) {
		add(step.Kind, step.Name, step.Held)
	}
}

// peopleOf returns a server's groups, users and external groups, each kind sorted by name.
func peopleOf(v *fsm.View, s *fsm.SesamServer) (all []*fsm.RemoteObject) {
	for _, kind := range []fsm.RemoteKind{fsm.ServerGroup, fsm.ServerUser, fsm.ServerExternal} {
		rows := sesamsync.RemoteObjectsOf(v.Tables, s.ID, kind)
		slices.SortFunc(rows, func(a, b *fsm.RemoteObject) int { return cmp.Compare(a.Name, b.Name) })
		all = append(all, rows...)
	}

	return all
}

func importable(v *fsm.View, s *fsm.SesamServer) []*fsm.RemoteObject {
	return slices.DeleteFunc(peopleOf(v, s), func(m *fsm.RemoteObject) bool {
		return !sesamsync.CanTakeOver(v.Tables, s, m)
	})
}

// removedUsers returns the folded names of the removed users that pairings or the audit trail still know.
func removedUsers(v *fsm.View) map[string]bool {
	names := make(map[string]bool)
	for l := range v.Pairings.All() {
		if l.Removed && l.Kind == fsm.ServerUser {
			names[fsm.FoldName(l.Seen.Name)] = true
		}
	}

	for e := range v.Events.All() {
		if e.Action == "user.remove" && e.Object.ID != "" {
			names[fsm.FoldName(e.Object.Name)] = true
		}
	}

	return names
}
