package sesamclient

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// Define returns the definition of a client that the server lists.
func (in *Inventory) Define(client *fsm.RemoteObject) fsm.Definition {
	d := fsm.Definition{Zone: in.zone, Unread: in.unread()}
	add := func(m *fsm.RemoteObject, parent string) {
		if m == nil || m.Kind != fsm.ServerEvent && d.Find(m.Kind, m.Name) != nil {
			return
		}

		o := reference(m)
		o.Parent, o.Enabled = parent, m.Facts.Enabled
		o.Entries = in.entriesOf(o)
		if !m.Redacted {
			o.Doc = m.Doc
		}
		if m.Runs != nil && !in.t.ReplaysBefore(16) {
			o.UsualBytes = m.Runs.Full.Usual(in.server.Accepted[m.Name])
			o.CopyPools = copyPoolsOf(m.Runs)
		}
		if in.startsOutside(m) {
			o.StartsOutside, o.Interval = true, IntervalOf(in.t, m)
		}

		d.Objects = append(d.Objects, o)
	}

	location := LocationOf(in.t, client)
	for _, path := range pathsTo(location) {
		add(in.find(fsm.ServerLocation, path), "")
	}

	add(client, location)
	for _, task := range in.TasksOf(client.Name) {
		add(task, client.Name)
		for _, event := range EventsOf(in.t, task) {
			doc := sesamdoc.Parse(event.Doc)
			add(event, task.Name)
			add(in.find(fsm.ServerSchedule, doc.Name("scheduleName")), "")
			add(in.find(fsm.ServerPool, doc.Name("mediaPool")), "")
		}
	}

	for _, event := range in.byParent[key{fsm.ServerCommandEvent, client.Name}] {
		add(event, client.Name)
	}

	return d
}

func copyPoolsOf(runs *fsm.RunSummary) (pools []string) {
	for _, copies := range fsm.ValueOf(runs.Chain).Copies {
		pools = append(pools, cmp.Or(copies.Pool, "another pool"))
	}
	return table.SortedSet(pools)
}

// reference returns an object that a job only confirms.
func reference(m *fsm.RemoteObject) fsm.DefinedObject {
	return fsm.DefinedObject{Kind: m.Kind, Name: m.Name, Remote: m.Remote}
}

// LocationOf returns the path of a client's location, or "" if that is unknown.
func LocationOf(t *fsm.Tables, client *fsm.RemoteObject) string {
	for m := range t.RemoteObjects.By("place", fsm.ServerKindKey(client.Server, fsm.ServerLocation)) {
		if slices.Contains(client.ListKeys, fsm.ListKey(m.Kind, "#"+m.Remote)) {
			return m.Name
		}
	}

	return ""
}

// pathsTo returns A, A/B and A/B/C for A/B/C.
func pathsTo(location string) (paths []string) {
	for i, r := range location + "/" {
		if r == '/' && i > 0 {
			paths = append(paths, location[:i])
		}
	}

	return paths
}

// EventsOf returns the events of a task, followed by those of its groups.
func EventsOf(t *fsm.Tables, task *fsm.RemoteObject) (all []*fsm.RemoteObject) {
	for _, object := range append([]string{task.Name}, fsm.Without(task.Facts.Groups, []string{task.Name})...) {
		for _, event := range slices.SortedFunc(t.RemoteObjects.By("events", task.Server+"/"+object), byName) {
			isOfGroup := slices.Contains(task.Facts.Groups, object) &&
				(t.AwaitsFormat(17) || sesamdoc.Parse(event.Doc).MayNameGroup())
			if isOfGroup || isOwnEvent(t, event, task.Name) {
				all = append(all, event)
			}
		}
	}

	return all
}

// isOwnEvent reports whether an event names a task itself, and not a task group of that name.
func isOwnEvent(t *fsm.Tables, event *fsm.RemoteObject, task string) bool {
	return event.Parent == task && (t.AwaitsFormat(17) || sesamdoc.Parse(event.Doc).MayNameTask())
}

// IsScheduled reports whether a task's server starts it. The task may be nil.
func IsScheduled(t *fsm.Tables, task *fsm.RemoteObject) bool {
	isEnabled := func(kind fsm.RemoteKind, name string) bool {
		m, ok := t.RemoteObject(task.Server, kind, name)
		return ok && m.Facts.Enabled
	}

	return task != nil && task.Facts.Enabled && isEnabled(fsm.ServerClient, task.Parent) &&
		slices.ContainsFunc(task.Schedules, func(name string) bool { return isEnabled(fsm.ServerSchedule, name) })
}

// IsRemoved reports whether a person has removed a task that had to stay for its savesets.
func IsRemoved(s *fsm.SesamServer, task string, isEnabled bool) bool {
	return !isEnabled && s.Retired[fsm.ListKey(fsm.ServerTask, task)]
}

// digestOf identifies what a task backs up, when and where to, and to whom it is denied.
func digestOf(d fsm.Definition, name string) []byte {
	task := fsm.ValueOf(d.Find(fsm.ServerTask, name))
	essence := sesamdoc.Parse(task.Doc).Essence(fsm.ServerTask)
	delete(essence, "exec")

	parts := []any{essence}
	for _, event := range d.EventsOf(name) {
		doc := sesamdoc.Parse(event.Doc)
		schedule := fsm.ValueOf(d.Find(fsm.ServerSchedule, doc.Name("scheduleName")))
		parts = append(parts, doc.Essence(event.Kind), sesamdoc.Parse(schedule.Doc).Essence(schedule.Kind))
	}

	for _, e := range denialsOf(d, name) {
		parts = append(parts, e.Right)
	}

	return table.Digest(table.MustEncode(parts))[:8]
}

// denialsOf returns the denials of a task and of its client.
func denialsOf(d fsm.Definition, name string) []fsm.DefinedEntry {
	task := fsm.ValueOf(d.Find(fsm.ServerTask, name))
	all := slices.Concat(task.Entries, fsm.ValueOf(d.Find(fsm.ServerClient, task.Parent)).Entries)

	return slices.DeleteFunc(all, func(e fsm.DefinedEntry) bool { return !e.Right.Denies() })
}
