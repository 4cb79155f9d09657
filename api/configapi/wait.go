package configapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
)

// waits has the parts of a file that can't be applied yet. A new grid often gets its file before its servers.
type waits struct {
	byCondition map[string][]string

	servers    []string        // that the section "links" names, and whose pairings are not all made
	unimported map[string]bool // the folded names of the file's imported users that the grid lacks
}

// wait notes that a part of the file is left out until a condition holds.
func (w *waits) wait(part, condition string) {
	if w.byCondition == nil {
		w.byCondition = make(map[string][]string)
	}
	w.byCondition[condition] = append(w.byCondition[condition], part)
}

func (w *waits) texts() (all []string) {
	for _, condition := range slices.Sorted(maps.Keys(w.byCondition)) {
		all = append(all, "left out: "+someOf(w.byCondition[condition])+"; apply the file again when "+condition)
	}
	return all
}

const (
	usersImported  = "the users are imported from their servers"
	objectsCreated = "you have created them in the cluster"
)

func serverAdded(name string) string { return "you have added the SEP sesam server " + name }

// findServer returns a SEP sesam server by its id or name, or nil.
func findServer(v *fsm.View, ref string) *fsm.SesamServer {
	n, _ := v.Nodes.Find(ref)
	s, _ := v.Servers.Get(fsm.ValueOf(n).ID)
	return s
}

func postponeAssignment(p *planner, e *entry) {
	server := e.fields.text("server")
	_, exists := p.trial.View.Nodes.Find(server)
	if server != "" && !exists {
		p.wait("the server of client "+e.fields.name(), serverAdded(server))
		delete(e.fields, "server")
	}
}

// postponeUsers sets an access list without the users who wait for their import, so that no namesake gets their
// access. Those who are on the list already stay.
func postponeUsers(p *planner, e *entry) {
	v, list := p.trial.View, e.fields.text("object")
	noun, ref, _ := strings.Cut(list, "/")
	selected, _ := v.Select(noun, ref) // the route refuses an unknown object
	present, _ := v.ListOf(selected)

	if users, ok := e.fields["users"].([]any); ok {
		e.fields["users"] = slices.DeleteFunc(users, func(item any) bool {
			name := fmt.Sprint(item)
			u, _ := v.Users.Named(name)
			mustWait := p.unimported[fsm.FoldName(name)] &&
				!slices.Contains(fsm.ValueOf(present).UserIDs, fsm.ValueOf(u).ID)
			if mustWait {
				p.wait(name+" on the list of "+list, usersImported)
			}

			return mustWait
		})
	}
}
