package model

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// AllForeign returns the objects of one kind on all servers, converted to rows of the cluster.
func AllForeign[T any](
	kind fsm.RemoteKind,
	row func(v *fsm.View, m *fsm.RemoteObject) *T,
) func(v *fsm.View) iter.Seq[*T] {
	return func(v *fsm.View) iter.Seq[*T] {
		return func(yield func(*T) bool) {
			for m := range v.RemoteObjects.By("kind", string(kind)) {
				r := row(v, m)
				if r != nil && IsListed(v, m) && !yield(r) {
					return
				}
			}
		}
	}
}

// ObjectsOf yields a server's objects of some kinds.
func ObjectsOf(v *fsm.View, server string, kinds ...fsm.RemoteKind) iter.Seq[*fsm.RemoteObject] {
	return func(yield func(*fsm.RemoteObject) bool) {
		for _, kind := range kinds {
			for m := range v.RemoteObjects.By("place", fsm.ServerKindKey(server, kind)) {
				if !yield(m) {
					return
				}
			}
		}
	}
}

// IsListed reports whether lists have an object of a server. They lack the users and groups of disabled servers.
func IsListed(v *fsm.View, m *fsm.RemoteObject) bool {
	isAccount := m.Kind == fsm.ServerUser || m.Kind == fsm.ServerGroup
	return !isAccount || !sesamsync.IsDisabled(v.Tables, m.Server)
}

// ForeignClient converts a client of a server.
func ForeignClient(v *fsm.View, m *fsm.RemoteObject) *fsm.Client {
	s, ok := v.Servers.Get(m.Server)
	return &fsm.Client{Meta: m.Meta, Name: m.Name, Retired: ok && s.Retired[m.Name]}
}

// ForeignTask converts a task of a server.
func ForeignTask(v *fsm.View, m *fsm.RemoteObject) *fsm.Task {
	return foreignTask(v, m, nextSchedule(v, m))
}

// ForeignTasks converts the tasks of all servers. It compares each set of schedules only once.
func ForeignTasks(v *fsm.View) iter.Seq[*fsm.Task] {
	next := map[[2]string]string{}

	return AllForeign(fsm.ServerTask, func(v *fsm.View, m *fsm.RemoteObject) *fsm.Task {
		key := [2]string{m.Server, strings.Join(m.Schedules, "\x00")}
		if _, ok := next[key]; !ok {
			next[key] = nextSchedule(v, m)
		}

		return foreignTask(v, m, next[key])
	})(v)
}

func foreignTask(v *fsm.View, m *fsm.RemoteObject, schedule string) *fsm.Task {
	t := &fsm.Task{
		Meta:     m.Meta,
		Name:     m.Name,
		Client:   m.Parent,
		Schedule: schedule,
		Enabled:  m.Facts.Enabled,
	}
	if s, ok := v.Servers.Get(m.Server); ok {
		t.MaxAge = s.MaxAges[m.Name]
	}

	return t
}

// nextSchedule returns the schedule that starts a server's task next. On servers, a task may have
// several schedules.
func nextSchedule(v *fsm.View, task *fsm.RemoteObject) (name string) {
	if len(task.Schedules) == 1 {
		return task.Schedules[0]
	}

	var soonest time.Time
	for _, schedule := range task.Schedules {
		var at time.Time
		if m, ok := v.RemoteObject(task.Server, fsm.ServerSchedule, schedule); ok {
			if next := NextSlot(ForeignSchedule(v, m), v.At.Time()); next != nil {
				at = *next
			}
		}

		sooner := !at.IsZero() && (soonest.IsZero() || at.Before(soonest))
		if name == "" || sooner {
			name, soonest = schedule, at
		}
	}

	return name
}

// ForeignSchedule converts a schedule of a server.
func ForeignSchedule(_ *fsm.View, m *fsm.RemoteObject) *fsm.Schedule {
	return &fsm.Schedule{
		Meta:     m.Meta,
		Name:     m.Name,
		Enabled:  m.Facts.Enabled,
		Calendar: m.Calendar,
		Zone:     m.Zone,
	}
}

// ForeignRepository shows a server's datastore as a repository.
func ForeignRepository(_ *fsm.View, m *fsm.RemoteObject) *fsm.Repository {
	return &fsm.Repository{
		Meta:     m.Meta,
		Name:     m.Name,
		Storages: []string{m.Server},
		HasData:  true,
	}
}

// ServerOf returns the server in the id of a row, or "" for an object of the cluster.
func ServerOf(id string) string {
	if server, rest, _ := strings.Cut(id, "."); strings.Count(rest, ".") == 1 {
		return server
	}
	return ""
}

// Qualified returns SERVER/NAME for an object of a server, and the name for an object of the cluster.
func Qualified(origin, name string) string {
	if origin == fsm.OriginCluster {
		return name
	}
	return origin + "/" + name
}

// FindQualified returns a server's object by its id or by SERVER/NAME, or nil if there is none.
func FindQualified(v *fsm.View, kind fsm.RemoteKind, ref string) *fsm.RemoteObject {
	server, name, _ := strings.Cut(ref, "/")
	if n, ok := v.Nodes.Find(server); ok {
		ref = fsm.RemoteObjectID(n.ID, kind, name)
	}

	m, ok := v.RemoteObjects.Get(ref)
	if !ok || m.Kind != kind {
		return nil
	}

	return m
}

// FindForeign returns a server's client or task by its id, by SERVER/NAME or by its name, or nil if there is none.
// A name means neither a hidden object nor the old one of a moved client, unless there is no other.
func FindForeign(v *fsm.View, kind fsm.RemoteKind, ref string, sees func(row any) bool) (*fsm.RemoteObject, error) {
	if m := FindQualified(v, kind, ref); m != nil {
		return m, nil
	}

	var found, other *fsm.RemoteObject
	var names []string
	for m := range sesamsync.RemoteObjectsNamed(v.Tables, kind, ref) {
		client := m.Name
		if kind == fsm.ServerTask {
			client = m.Parent
		}

		other = m
		if sees(m) && v.Owns(m.Server, client) {
			found, names = m, append(names, NodeName(v, m.Server))
		}
	}

	slices.Sort(names)
	if len(names) > 1 {
		return nil, fsm.Errorf(fsm.Conflict, "the servers %s each have a %s %q; use its id, or a name such as %s/%[3]s",
			strings.Join(names, ", "), kind, ref, names[0])
	}

	return cmp.Or(found, other), nil
}

// HasForeign reports whether a server has an object of that name.
func HasForeign(v *fsm.View, kind fsm.RemoteKind, name string) bool {
	for range sesamsync.RemoteObjectsNamed(v.Tables, kind, name) {
		return true
	}
	return false
}
