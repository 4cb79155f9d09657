package sesamclient

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
		all = append(all, slices.SortedFunc(t.RemoteObjects.By("events", task.Server+"/"+object), byName)...)
	}
	return all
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

// isBlocking also takes an event for a blocking one that looks like it, because a server may not show the mark.
func isBlocking(event sesamdoc.Object) bool {
	return event.Bool("suppress", event.Name("mediaPool") == "" && event.Number("priority") > 1)
}

// Obstacles says why a definition can't be copied to any other server.
func (in *Inventory) Obstacles(d fsm.Definition) (all []string) {
	if len(d.Unread) > 0 {
		return []string{fmt.Sprintf("the %s of %s could not be read; see bcm server check %[2]s",
			strings.Join(d.Unread, ", "), in.name)}
	}

	for _, o := range d.Objects {
		if why := cmp.Or(obstacleIn(d, o), in.obstacleInLists(o)); why != "" {
			all = append(all, why)
		}
	}

	return table.SortedSet(all)
}

func obstacleIn(d fsm.Definition, o fsm.DefinedObject) string {
	doc := sesamdoc.Parse(o.Doc)
	_, references := doc.Portable()
	mode, schedule := strings.ToUpper(doc.Name("accessMode")), doc.Name("scheduleName")

	switch what := string(o.Kind) + " " + o.Name; {
	case o.Kind == fsm.ServerPool || o.Kind == fsm.ServerCommandEvent:
	case doc == nil:
		return what + " has a secret or is very large, so bcm has no whole copy of it"
	case mode == "PROXY" || mode == "VIRTUAL":
		return "it is a " + mode + " client, which needs a data mover"
	case len(references) > 0:
		return what + " refers to another object of its server in " + strings.Join(references, ", ")
	case o.Kind == fsm.ServerClient && o.Parent == "":
		return "its location is unknown"
	case strings.Contains(strings.ToUpper(doc.Name("pBase")), "CAL"):
		return what + " follows a calendar, which bcm can't read"
	case o.Kind == fsm.ServerEvent && isBlocking(doc):
		return "task " + o.Parent + " has a blocking event"
	case schedule != "" && d.Find(fsm.ServerSchedule, schedule) == nil:
		return "its schedule " + schedule + " is unknown"
	}

	return ""
}
