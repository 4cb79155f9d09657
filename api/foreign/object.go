package foreign

import (
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/api/naming"
	"bcm/api/timetable"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/sesamstate"
	"bcm/fsm/sesamsync"
)

// All returns the objects of one kind on all servers, converted to rows of the cluster.
func All[T any](
	kind fsm.RemoteKind,
	row func(v *fsm.View, m *sesamstate.RemoteObject) *T,
) func(v *fsm.View) iter.Seq[*T] {
	return func(v *fsm.View) iter.Seq[*T] {
		return func(yield func(*T) bool) {
			for m := range v.RemoteObjects.By("kind", string(kind)) {
				r := row(v, m)
				if r != nil && !yield(r) {
					return
				}
			}
		}
	}
}

// Client converts a client of a server.
func Client(_ *fsm.View, m *sesamstate.RemoteObject) *catalog.Client {
	return &catalog.Client{Meta: m.Meta, Name: m.Name}
}

// Task converts a task of a server.
func Task(v *fsm.View, m *sesamstate.RemoteObject) *catalog.Task {
	return &catalog.Task{
		Meta:     m.Meta,
		Name:     m.Name,
		Client:   m.Parent,
		Schedule: nextSchedule(v, m),
		Enabled:  m.Facts.Enabled,
	}
}

// nextSchedule returns the schedule that starts a server's task next. On servers, a task may have
// several schedules.
func nextSchedule(v *fsm.View, task *sesamstate.RemoteObject) (name string) {
	if len(task.Schedules) == 1 {
		return task.Schedules[0]
	}

	var soonest time.Time
	for _, schedule := range task.Schedules {
		var at time.Time
		if m, ok := v.RemoteObject(task.Server, fsm.ServerSchedule, schedule); ok {
			if next := timetable.Next(Schedule(v, m), v.At.Time()); next != nil {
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

// Schedule converts a schedule of a server.
func Schedule(_ *fsm.View, m *sesamstate.RemoteObject) *catalog.Schedule {
	return &catalog.Schedule{
		Meta:     m.Meta,
		Name:     m.Name,
		Enabled:  m.Facts.Enabled,
		Calendar: m.Calendar,
		Zone:     m.Zone,
	}
}

// Repository shows a server's datastore as a repository.
func Repository(_ *fsm.View, m *sesamstate.RemoteObject) *catalog.Repository {
	return &catalog.Repository{
		Meta:     m.Meta,
		Name:     m.Name,
		Storages: []string{m.Server},
		HasData:  true,
	}
}

// User converts a user of a server. It returns nil for users that the cluster has too,
// and for all but the first server that has the user, so that lists show each user once.
func User(v *fsm.View, m *sesamstate.RemoteObject) *access.User {
	_, known := v.Users.Find(m.Name)
	if known || lowestServerID(v, fsm.ServerUser, m) != m.Server {
		return nil
	}

	return &access.User{
		Meta:     m.Meta,
		Name:     m.Name,
		FullName: m.Facts.Comment,
		Groups:   m.Facts.Groups,
		Enabled:  m.Facts.Enabled,
		Origin:   naming.Node(v, m.Server),
	}
}

// Group converts a group of a server. It leaves out the same ones as [User].
func Group(v *fsm.View, m *sesamstate.RemoteObject) *access.Group {
	_, known := v.Groups.Find(m.Name)
	if known || lowestServerID(v, fsm.ServerGroup, m) != m.Server {
		return nil
	}

	return &access.Group{
		Meta:        m.Meta,
		Name:        m.Name,
		Description: m.Facts.Comment,
		Origin:      naming.Node(v, m.Server),
	}
}

// lowestServerID returns the lowest id among the servers that have an object of this name.
func lowestServerID(v *fsm.View, kind fsm.RemoteKind, m *sesamstate.RemoteObject) string {
	for other := range sesamsync.RemoteObjectsNamed(v.Tables, kind, m.Name) {
		return other.Server
	}
	return m.Server
}

// Origins returns the names of the servers that have an object of this name. If ours is true, the
// list begins with the cluster.
func Origins(v *fsm.View, kind fsm.RemoteKind, name string, ours bool) []string {
	origins := []string{}
	for m := range sesamsync.RemoteObjectsNamed(v.Tables, kind, name) {
		origins = append(origins, naming.Node(v, m.Server))
	}

	slices.Sort(origins)
	if ours {
		origins = slices.Insert(origins, 0, access.OriginCluster)
	}

	return origins
}

// ServerOf returns the server in the id of a row, or "" for an object of the cluster.
func ServerOf(id string) string {
	if parts := strings.Split(id, "."); len(parts) == 3 {
		return parts[0]
	}
	return ""
}

// FindTask returns a server's task by its id or name. It returns nil if there is none, or
// if the cluster has a task of that name.
func FindTask(v *fsm.View, ref string) (*sesamstate.RemoteObject, error) {
	if _, ours := v.Tasks.Find(ref); ours {
		return nil, nil
	}

	m, ok := v.RemoteObjects.Get(ref)
	if ok && m.Kind == fsm.ServerTask {
		return m, nil
	}

	var found []*sesamstate.RemoteObject
	var names []string
	for m := range sesamsync.RemoteObjectsNamed(v.Tables, fsm.ServerTask, ref) {
		found = append(found, m)
		names = append(names, naming.Node(v, m.Server))
	}

	switch len(found) {
	case 0:
		return nil, nil
	case 1:
		return found[0], nil
	}

	slices.Sort(names)
	return nil, fsm.Errorf(fsm.Conflict, "the servers %s each have a task %q; use the id of the task instead",
		strings.Join(names, ", "), ref)
}

// Has reports whether a server has an object of that name.
func Has(v *fsm.View, kind fsm.RemoteKind, name string) bool {
	for range sesamsync.RemoteObjectsNamed(v.Tables, kind, name) {
		return true
	}
	return false
}
