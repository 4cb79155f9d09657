package preview

import (
	"cmp"
	"fmt"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// access is what one person has in one place. Grants and denials are texts, by keys that outlast a renaming.
type access struct {
	works           bool
	summary         string
	grants, denials map[string]string
}

// entry is an entry of an access list.
type entry struct {
	fsm.ListEntry
	list  string
	shown string // the list's name, unless it is hidden from the reader
}

func (p *place) indexLists(c *rest.Call) {
	p.entries = make(map[string][]entry)
	for k, o := range p.objects {
		if k.kind != fsm.ServerACL || o.facts == nil {
			continue
		}

		e := entry{list: k.name, shown: "a hidden object"}
		if c.Sees(&fsm.RemoteObject{Server: p.server.ID, Kind: k.kind, Observed: fsm.Observed{Name: k.name}}) {
			e.shown = k.name
		}

		for _, right := range o.facts.Rights {
			e.ListEntry = fsm.ListEntry(right)
			p.entries[e.Subject()] = append(p.entries[e.Subject()], e)
		}
	}
}

func (p *place) accessOf(k key) access {
	facts := p.objects[k].facts
	if facts == nil {
		return access{summary: "no access"}
	}
	if !facts.Enabled {
		return access{summary: "disabled"}
	}

	a := access{works: true, grants: make(map[string]string), denials: make(map[string]string)}
	if d := facts.Directory; d != nil {
		a.summary, a.grants[fmt.Sprint(*d)] = "enabled", "login through "+d.URL
		return a
	}

	groups := facts.Groups
	if k.kind == fsm.ServerGroup {
		groups = []string{k.name}
	} else if p.server != nil {
		a.grants["login"] = "login"
	}

	var texts []string
	for _, name := range table.SortedSet(groups) {
		if !p.hasRemoved(key{fsm.ServerGroup, name}) {
			texts = append(texts, a.addGroup(p, name))
		}
	}

	a.addEntries(p.entries[fsm.Subject(k.kind, k.name)])
	a.summary = cmp.Or(strings.Join(texts, ", "), "no groups")

	return a
}

// addGroup adds what a group gives, and describes the group. The denials of a disabled group may no longer hold.
func (a *access) addGroup(p *place, name string) string {
	g := p.objects[key{fsm.ServerGroup, name}]
	if g.facts != nil && !g.facts.Enabled {
		return name + " (disabled)"
	}

	a.grants["group "+cmp.Or(g.id, name)] = "group " + name
	a.addEntries(p.entries[fsm.Subject(fsm.ServerGroup, name)])

	roles := fsm.ValueOf(g.facts).Roles
	if len(roles) == 0 || fsm.IsBuiltInServerGroup(name) {
		return name
	}

	for _, role := range roles {
		a.grants["role "+role] = "role " + role
	}

	return name + " (" + strings.Join(roles, ", ") + ")"
}

func (a *access) addEntries(entries []entry) {
	for _, e := range entries {
		allowed, denied := e.Permissions()
		if e.Denies() {
			a.denials[e.list+" "+denied] = e.shown
		}
		if e.Grants() {
			a.grants[e.list+" "+allowed] = "access to " + e.shown
		}
	}
}
