package configapi

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/table"
	"bcm/internal/advice"
)

// consequences says who gains access by a change, and what is lost.
func (p *planner) consequences(c *plannedChange, before, after *fsm.View) (all []string) {
	switch c.kind {
	case tasks:
		return append(taskLosses(c, before, after), newOverlaps(c, before, after)...)
	case receivers:
		r, _ := before.Receivers.Named(c.Name)
		if c.Action == removeAction && len(r.Sealed) > 0 {
			return []string{"its URL is lost, since no export has it"}
		}
	case groups:
		if g, ok := after.Groups.Named(c.Name); ok {
			old, _ := before.Groups.Get(g.ID)
			gains := p.gains(before, after, after.Users.By("group", g.ID), slices.Collect(after.Clients.All()))

			return append(gains, newMappings(fsm.ValueOf(old), g)...)
		}
	case clients:
		client, ok := after.Clients.Named(c.Name)
		if ok && c.Action == updateAction {
			all = p.gains(before, after, after.Users.All(), []*fsm.Client{client})
		}
		if ok {
			old, _ := before.Clients.Get(client.ID)
			added := lacking(client.Folders, fsm.ValueOf(old).Folders)
			all = append(all, describeOverlap(after, placement.FindOverlapOfClient(after, client.ID, added))...)
		}
		if ok && c.later["own_agent"] == true {
			all = append(all, "its backups wait until you run bcm client enroll "+advice.Quote(c.Name))
		}
		if c.later["own_agent"] == false && c.before["own_agent"] == true {
			all = append(all, "a backup manager will read the paths of its tasks from its own disks")
		}
	case accessLists:
		return p.admitted(before, after, c.Name)
	}

	return all
}

func taskLosses(c *plannedChange, before, after *fsm.View) (all []string) {
	old, ok := before.Tasks.Named(c.Name)
	if !ok {
		return nil
	}

	now, _ := after.Tasks.Get(old.ID)
	if c.Action != removeAction {
		if paths := lacking(old.Source.Paths, now.Source.Paths); len(paths) > 0 {
			all = append(all, "it no longer has the paths "+someOf(paths))
		}
		if old.Enabled && old.Schedule != "" && (!now.Enabled || now.Schedule == "") {
			all = append(all, "no backup starts by itself any more")
		}
		if old.Drill.Script != "" && now.Drill.Script == "" {
			all = append(all, "its drills no longer run a check")
		}

		return all
	}

	for _, secret := range old.Commands.Secrets {
		all = append(all, "its secret "+secret.Name+" is lost")
	}
	if n := before.Backups.Count("good", old.ID); n > 0 {
		all = append(all, "it leaves "+fsm.Plural(n, "backup")+" without a retention")
	}
	if len(all) > 0 {
		all = append(all, "to rename it instead, first run bcm task update "+advice.Quote(old.Name)+" --name NAME")
	}

	return all
}

func newMappings(old fsm.Group, g *fsm.Group) []string {
	names := append(lacking(g.External, old.External), lacking(g.Claims, old.Claims)...)
	if len(names) == 0 {
		return nil
	}

	return []string{"all members of " + someOf(names) + " get this group"}
}

// gains returns which of the users get further rights, or rights for more of some clients.
func (p *planner) gains(before, after *fsm.View, users iter.Seq[*fsm.User], among []*fsm.Client) (all []string) {
	among = slices.DeleteFunc(among, func(c *fsm.Client) bool { return !p.trial.Sees(c) })
	winners := map[string][]string{} // by their gain

	for u := range users {
		var rights, names []string
		for _, right := range append(fsm.Rights(), fsm.BackupsDownload) {
			acting := u.ActingFor(right)
			old, now := before.Access(acting), after.Access(acting)

			switch {
			case !now.May(right):
			case !old.May(right):
				rights = append(rights, string(right))
			case old.Scope() != nil || before.ACLs.Len() > 0:
				names = append(names, newClients(before, after, acting, among)...)
			}
		}

		for what, items := range map[string][]string{"the rights ": rights, "access to the clients ": names} {
			if len(items) > 0 {
				winners[what+someOf(items)] = append(winners[what+someOf(items)], u.Name)
			}
		}
	}

	for _, gain := range slices.Sorted(maps.Keys(winners)) {
		all = append(all, "gives "+p.people(winners[gain])+" "+gain)
	}

	return all
}

func newClients(before, after *fsm.View, u *fsm.User, among []*fsm.Client) (names []string) {
	for _, c := range among {
		guards := after.GuardsOf(c)
		if after.CheckAccessOf(u, guards...) == nil && before.CheckAccessOf(u, guards...) != nil {
			names = append(names, c.Name)
		}
	}

	return names
}

// admitted returns whom the access list of an object such as clients/web no longer keeps out.
func (p *planner) admitted(before, after *fsm.View, object string) []string {
	noun, ref, _ := strings.Cut(object, "/")
	selected, err := after.Select(noun, ref)
	if err != nil {
		return nil
	}

	o := selected.Objects()[0]

	var names []string
	for u := range after.Users.All() {
		mayUse := after.BlockingACL(u, o) == nil &&
			(noun != "clients" || after.CheckAccessOf(u.ActingFor(fsm.DataRead), o) == nil)
		if u.IsActive() && before.BlockingACL(u, o) != nil && mayUse {
			names = append(names, u.Name)
		}
	}

	if len(names) == 0 {
		return nil
	}

	return []string{"gives " + p.people(names) + " access to " + object}
}

// people names users, or counts them for somebody who may not list them.
func (p *planner) people(names []string) string {
	if p.call.Access.May(fsm.UsersRead) {
		return someOf(names)
	}
	return fsm.Plural(len(names), "user")
}

// lacking returns the items that others doesn't have.
func lacking(items, others []string) []string {
	return slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(others, item) })
}

func someOf(names []string) string {
	const shown = 10
	if names = table.SortedSet(names); len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}

	return strings.Join(names, ", ")
}

// gainsOnServers names the accounts that gain access, according to the answer of a route.
func gainsOnServers(answer object) []string {
	var names []string
	people, _ := answer["people"].([]any)
	for _, person := range people {
		if change := asObject(person); change["gain"] == true {
			names = append(names, change.text("server")+"/"+change.name())
		}
	}

	if len(names) == 0 {
		return nil
	}

	return []string{"on SEP sesam servers, it gives more access to " + someOf(names)}
}

// newOverlaps names another client with a folder that a new or changed task overlaps.
func newOverlaps(c *plannedChange, before, after *fsm.View) []string {
	t, ok := after.Tasks.Named(c.Name)
	if !ok {
		return nil
	}

	old, _ := before.Tasks.Get(t.ID)
	return describeOverlap(after, placement.FindOverlapOfTask(after, old, t))
}

func describeOverlap(v *fsm.View, o *placement.Overlap) []string {
	if o == nil {
		return nil
	}

	return []string{o.Folder + " overlaps a folder of client " + model.ClientName(v, o.Neighbour)}
}
