package sesamclient

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// How a server weighs entries and roles is not documented. So a gain under any of the possible rules counts.

// person is somebody who can log in to the target, or to the cluster.
type person struct {
	who           string
	before, after fsm.Principal // before has no subjects without a paired account on the source
	hasMore       bool          // the account on the target has further groups or roles
	inCluster     bool
}

// reach is how surely somebody sees an object.
type reach int

const (
	denied reach = iota
	unseen
	perhaps // it depends on a role
	surely
)

// Gains names the people who may have more access to the client or its tasks on the target than on the source.
func (p *Plan) Gains() (all []string) {
	var before, after [][]fsm.DefinedEntry // the client's come first
	for _, o := range p.Move.Objects {
		original := p.definition.Find(o.Kind, o.Name)
		if o.Kind == fsm.ServerTask {
			original = p.definition.Find(o.Kind, p.Move.To.TaskOf(o.Name))
		}
		if original == nil || o.Kind != fsm.ServerClient && o.Kind != fsm.ServerTask {
			continue
		}

		isReplaced := func(e fsm.DefinedEntry) bool { return isOwn(o, e) && hasSubject(o.Entries, e) }
		before = append(before, original.Entries)
		after = append(after, slices.Concat(o.Entries, slices.DeleteFunc(p.to.entriesOf(o), isReplaced)))

		if grants := p.to.leftOverGrants(o); grants != nil { // they hold until the job withdraws them
			before, after = append(before, original.Entries), append(after, append(grants, after[len(after)-1]...))
		}
	}

	for _, one := range p.peopleFrom(p.from) {
		for i := range before {
			inherited := one.gains(slices.Concat(before[i], before[0]), slices.Concat(after[i], after[0]))
			if inherited || !one.inCluster && one.gains(before[i], after[i]) {
				all = append(all, one.who)
				break
			}
		}
	}

	return table.SortedSet(all)
}

func (one *person) gains(before, after []fsm.DefinedEntry) bool {
	if one.inCluster {
		return isDeniedInCluster(one.before, before) && !isDeniedInCluster(one.after, after)
	}

	return slices.ContainsFunc([]bool{false, true}, func(userWins bool) bool {
		now := reachOf(one.after, after, userWins)
		return now > unseen && (one.hasMore || now > reachOf(one.before, before, userWins))
	})
}

func isDeniedInCluster(p fsm.Principal, entries []fsm.DefinedEntry) bool {
	return !p.IsSuperuser && slices.ContainsFunc(entries, func(e fsm.DefinedEntry) bool {
		return e.Right.Denies() && slices.Contains(p.Subjects, e.Right.Subject())
	})
}

// reachOf lets the nearest list decide that names the principal.
func reachOf(p fsm.Principal, entries []fsm.DefinedEntry, userWins bool) reach {
	own := slices.DeleteFunc(slices.Clone(entries), func(e fsm.DefinedEntry) bool {
		return !slices.Contains(p.Subjects, e.Right.Subject()) || !e.Right.Grants() && !e.Right.Denies()
	})
	if p.IsSuperuser {
		return surely
	}
	if len(own) == 0 {
		return reachOfGroups(p)
	}

	result := surely
	for _, e := range own {
		switch kind, _ := e.Right.Target(); {
		case e.List != own[0].List:
		case e.Right.Denies():
			result = denied
		case userWins && kind == fsm.ServerUser:
			return surely
		}
	}

	return result
}

func reachOfGroups(p fsm.Principal) reach {
	result := unseen
	for _, subject := range p.Subjects {
		switch kind, name := fsm.ListEntry(subject).Target(); {
		case kind != fsm.ServerGroup || strings.HasPrefix(name, "#") || name == "RESTORE" || name == "BACKUP":
		case fsm.IsBuiltInServerGroup(name):
			return surely
		default:
			result = perhaps
		}
	}

	return result
}

// peopleFrom compares the accounts of the target with those of a source.
func (p *Planner) peopleFrom(from *Inventory) []person {
	if known, ok := p.people[from]; ok {
		return known
	}

	var all []person
	t := p.to.t
	target := p.to.server
	kinds := []fsm.RemoteKind{fsm.ServerUser, fsm.ServerExternal}
	if !target.CanSync(fsm.ServerUser) {
		kinds[0] = fsm.ServerGroup
	}

	for _, kind := range kinds {
		for _, m := range sesamsync.RemoteObjectsOf(t, target.ID, kind) {
			if m.Facts.Enabled && (kind != fsm.ServerUser || !strings.EqualFold(m.Name, target.Account)) {
				all = append(all, p.compareAccount(from, m))
			}
		}
	}

	for u := range t.Users.All() {
		if u.Enabled && len(u.Groups) > 0 {
			all = append(all, person{
				who:       "user " + u.Name + ", in bcm",
				before:    t.PrincipalOn(from.server.ID, u),
				after:     t.PrincipalOn(target.ID, u),
				inCluster: true,
			})
		}
	}

	p.people[from] = all
	return all
}

func (p *Planner) compareAccount(from *Inventory, m *fsm.RemoteObject) person {
	t := from.t
	one := person{after: t.PrincipalOf(m)}
	one.who = fmt.Sprintf("%s %s (%s)", m.Kind, m.Name, fsm.JoinOrNone(m.Facts.Groups))
	if m.Kind == fsm.ServerGroup {
		one.who = "the members of " + m.Name + ", which " + p.to.name + " doesn't list"
		return one
	}

	onSource := func(m *fsm.RemoteObject) *fsm.RemoteObject {
		if m == nil || from == p.to {
			return m
		}

		pairing, _ := t.PairingTo(m)
		return from.counterpart(m.Kind, m.Name, fsm.ValueOf(pairing).Object)
	}

	before := onSource(m)
	if before == nil || !before.Facts.Enabled {
		return one
	}

	one.before = t.PrincipalOf(before)
	one.hasMore = !one.before.IsSuperuser && slices.ContainsFunc(m.Facts.Groups, func(name string) bool {
		group := p.to.find(fsm.ServerGroup, name)
		same := onSource(group)

		return same == nil || !same.Facts.Enabled || !slices.Contains(before.Facts.Groups, same.Name) ||
			!fsm.IsBuiltInServerGroup(name) && len(fsm.Without(group.Facts.Roles, same.Facts.Roles)) > 0
	})

	return one
}
