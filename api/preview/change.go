package preview

import (
	"cmp"
	"maps"
	"slices"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// AccessChange says how the access of one person changes in one place.
type AccessChange struct {
	// user; external-group or credential for the people of a directory; group if its members can't be read
	Kind string `json:"kind"`

	Name string `json:"name"`

	// Name of the SEP sesam server, or cluster for the rights in the grid
	Server string `json:"server"`

	// Groups and roles before the change, in words
	Before string `json:"before"`

	// Groups and roles after the change, in words
	After string `json:"after"`

	// Whether the person may be able to do more afterwards
	Gain bool `json:"gain"`

	// Each gain, such as login or group ADMIN
	Gains []string `json:"gains"`

	// Each loss, in the same words
	Losses []string `json:"losses"`

	// Effect on the account's password
	Note string `json:"note,omitempty"`
}

// Between returns the effects of the changes between two views, once all servers have them. Gains come first.
func Between(c *rest.Call, before, after *fsm.View) []AccessChange {
	if !c.Access.May(fsm.UsersRead) {
		return nil
	}

	all := compare(c, gridPlace(before), gridPlace(after))
	for old := range before.Servers.All() {
		if s, ok := after.Servers.Get(old.ID); ok {
			all = append(all, compare(c, syncedPlace(before, old), syncedPlace(after, s))...)
		}
	}

	return sorted(all)
}

// Pending returns the effects of all of a server's differences that don't wait for a person. Gains come first.
func Pending(c *rest.Call, s *fsm.SesamServer) []AccessChange {
	after := serverPlace(c.View, s)
	after.carryOut(sesamsync.Unheld(sesamsync.Differences(c.View, s)))

	return sorted(compare(c, serverPlace(c.View, s), after))
}

func sorted(all []AccessChange) []AccessChange {
	order := map[bool]int{true: 0, false: 1}
	slices.SortFunc(all, func(a, b AccessChange) int {
		return cmp.Or(order[a.Gain]-order[b.Gain],
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.Server, b.Server), cmp.Compare(a.Kind, b.Kind))
	})

	return all
}

func compare(c *rest.Call, before, after *place) (all []AccessChange) {
	keys, concernsAll := maps.Clone(before.objects), false
	maps.Copy(keys, after.objects)
	for k := range keys {
		if k.kind == fsm.ServerGroup || k.kind == fsm.ServerACL {
			concernsAll = concernsAll || before.objects[k] != after.objects[k]
		}
	}

	before.indexLists(c)
	after.indexLists(c)

	for k := range keys {
		if !before.standsForPeople(k) || !concernsAll && before.objects[k] == after.objects[k] {
			continue
		}

		change := changeOf(k, before, after)
		if change.Gain || len(change.Losses) > 0 || change.Note != "" {
			all = append(all, change)
		}
	}

	return all
}

func changeOf(k key, before, after *place) AccessChange {
	old, now := before.accessOf(k), after.accessOf(k)
	change := AccessChange{
		Kind:   string(k.kind),
		Name:   k.name,
		Server: after.name,
		Before: old.summary,
		After:  now.summary,
		Gains:  onlyIn(now.grants, old.grants, ""),
		Losses: onlyIn(old.grants, now.grants, ""),
	}

	if old.works && now.works {
		change.Gains = append(change.Gains, onlyIn(old.denials, now.denials, "no longer denied ")...)
		change.Losses = append(change.Losses, onlyIn(now.denials, old.denials, "now denied ")...)
	}

	was, is := before.objects[k], after.objects[k]
	if is.newOwner != nil && (was.newOwner == nil || before.server.Mode != after.server.Mode) && now.works {
		change.Note = after.passwordNote(is, was.facts != nil)
		if old.works {
			change.Gains = slices.Insert(change.Gains, 0, "the existing account")
		}
	}

	change.Gain = len(change.Gains) > 0
	return change
}

// onlyIn returns the sorted texts of the items that b lacks.
func onlyIn(a, b map[string]string, prefix string) []string {
	texts := []string{}
	for id, text := range a {
		if b[id] == "" {
			texts = append(texts, prefix+text)
		}
	}

	slices.Sort(texts)
	return slices.Compact(texts)
}
