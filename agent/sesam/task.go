package sesam

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// events says what starts the tasks of a server.
type events struct {
	all        []event             // the enabled ones
	ofTask     map[string][]event  // by name
	ofGroup    map[string][]event  // by name; a task group may be called like a task
	groups     map[string][]string // by task, as the groups list their members
	namedGroup map[string]string   // by task, as some servers show it with the task
	isGroup    map[string]bool
}

// event binds a task or a task group to a schedule.
type event struct{ schedule, level, pool string }

func (e *events) add(o rest.Object) {
	name, start := o.Name("object"), event{o.Name("scheduleName"), o.Level(), o.Name("mediaPool")}
	e.all = append(e.all, start)
	if o.MayNameTask() {
		e.ofTask[name] = append(e.ofTask[name], start)
	}
	if o.MayNameGroup() {
		e.ofGroup[name] = append(e.ofGroup[name], start)
	}
}

// of returns the enabled events of a task and of its groups.
func (e *events) of(task string) []event {
	all := slices.Concat(e.ofTask[task], e.ofGroup[e.namedGroup[task]])
	for _, group := range e.groups[task] {
		if group != e.namedGroup[task] {
			all = append(all, e.ofGroup[group]...)
		}
	}

	return all
}

// noteSchedules gives tasks the names of the schedules that start them, and of their groups.
func (e *events) noteSchedules(tasks []fsm.Observed) {
	for i := range tasks {
		var names []string
		for _, one := range e.of(tasks[i].Name) {
			if one.schedule != "" {
				names = append(names, one.schedule)
			}
		}

		slices.Sort(names)
		tasks[i].Schedules = slices.Compact(names)
		tasks[i].Events = withOwnDeadlines(e.of(tasks[i].Name))
		groups := append([]string{e.namedGroup[tasks[i].Name]}, e.groups[tasks[i].Name]...)
		tasks[i].Facts.Groups = fsm.Without(table.SortedSet(groups), []string{""})
	}
}

// withOwnDeadlines returns the events whose level has a deadline of its own, each once and in a fixed order.
func withOwnDeadlines(all []event) (events []fsm.TaskEvent) {
	for _, level := range fsm.OwnDeadlineLevels {
		var schedules []string
		for _, one := range all {
			if sesamdoc.LevelOf(one.level) == level && one.schedule != "" {
				schedules = append(schedules, one.schedule)
			}
		}

		for _, name := range table.SortedSet(schedules) {
			events = append(events, fsm.TaskEvent{Level: level, Schedule: name})
		}
	}

	return events
}

func readTasks(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	s.unpack(fsm.ServerTask)
	clients, groups := indexByID(s, fsm.ServerClient), make(map[string]string)
	all, err := observeList(ctx, c, "backups/findTasks", struct{}{}, func(o rest.Object) fsm.Observed {
		name, client := o.Text("name"), o.Name("client")
		if client == "" { // only the id is known to be there
			client = clients[o.Object("client").Text("id")]
		}
		if client == "" {
			return fsm.Observed{}
		}

		if group := o.Text("groupName"); group != "" {
			groups[name] = group
		}

		return fsm.Observed{
			Name:     name,
			Remote:   name,
			Parent:   client,
			ListKeys: idKeys(fsm.ServerTask, o),
			State:    string(stateOf(o.Name("resultsSts"))),
			Facts:    fsm.Facts{Enabled: o.Bool("exec", true), Comment: o.Text("usercomment")},
		}
	})

	isRecent := func(result fsm.Observed) bool { return time.Since(result.At.Time()) < 2*fsm.Day }
	if err == nil && len(all) == 0 && !s.seemsNew(clients) &&
		slices.ContainsFunc(s.objectsOf(fsm.ServerResult), isRecent) {
		err = fmt.Errorf("%w: it has no task, although some have just run", errNotUnderstood)
	}
	if err != nil {
		return nil, err
	}

	s.events.namedGroup = groups
	s.events.noteSchedules(all)
	return all, nil
}

// seemsNew reports whether the clients of the known tasks have gone too, as after a new installation.
func (s *serverState) seemsNew(clients namesByID) bool {
	tasks := s.objectsOf(fsm.ServerTask)
	isOfOther := func(task fsm.Observed) bool { return task.Parent != clients[fsm.ServerItself] }

	return len(clients) == 1 && slices.ContainsFunc(tasks, isOfOther) || s.hasRead(fsm.ServerTask) && len(tasks) == 0
}

// readEvents reads the events, and the members of the task groups that have some.
func readEvents(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	s.unpack(fsm.ServerTask)
	e := events{
		ofTask:     make(map[string][]event),
		ofGroup:    make(map[string][]event),
		groups:     make(map[string][]string),
		namedGroup: s.events.namedGroup,
		isGroup:    make(map[string]bool),
	}

	mayBeOfGroup := make(map[string]bool) // by id
	meter := rest.MeterOf(ctx)
	skipped, scheduled := meter.Skipped, false

	all, err := observeList(ctx, c, "backupevents", nil, func(o rest.Object) fsm.Observed {
		_, named := o["scheduleName"]
		scheduled = scheduled || named
		one := observedEvent(o, o.Name("object"), o.Name("object"))
		if one.Facts.Enabled && !o.Bool("suppress", false) { // a guess for the mark of blocking events
			e.add(o)
		}

		mayBeOfGroup[one.Remote] = o.MayNameGroup()
		return one
	})
	if err == nil && len(e.all) > 0 && !scheduled {
		err = fmt.Errorf("%w: no event names its schedule", errNotUnderstood)
	}
	if err == nil && len(all) > 0 {
		err = e.readGroups(ctx, c, all, mayBeOfGroup)
	}
	if err != nil || meter.Skipped > skipped {
		return nil, err
	}

	s.events = e
	e.noteSchedules(s.objectsOf(fsm.ServerTask))
	return all, nil
}

// observedEvent names an event with its id, because events need no unique names.
func observedEvent(o rest.Object, name, parent string) fsm.Observed {
	if name == "" {
		return fsm.Observed{}
	}

	one := observedByName(fsm.ServerEvent, o)
	one.Name, one.Parent = name+" #"+one.Remote, parent
	return one
}

func readCommandEvents(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	var clients namesByID
	return observeList(ctx, c, "commandevents", nil, func(o rest.Object) fsm.Observed {
		if clients == nil {
			clients = indexByID(s, fsm.ServerClient)
		}
		return observedEvent(o, cmp.Or(o.Text("name"), o.Name("object")), clients[o.Text("clientId")])
	})
}

// readGroups reads the members of the groups that have events, and disables the events of disabled groups.
func (e *events) readGroups(
	ctx context.Context, c *rest.Client, all []fsm.Observed, mayBeOfGroup map[string]bool,
) error {
	named := func(o rest.Object) fsm.Observed {
		return fsm.Observed{Name: o.Text("name"), Facts: fsm.Facts{Enabled: o.Bool("exec", true)}}
	}

	groups, err := observeList(ctx, c, "backupgroups", nil, named)
	if err != nil {
		return fmt.Errorf("task groups: %w", err)
	}

	for _, g := range groups {
		e.isGroup[g.Name] = true
		if !g.Facts.Enabled {
			delete(e.ofGroup, g.Name)
		}

		hasEvents := false
		for i := range all {
			if all[i].Parent == g.Name && mayBeOfGroup[all[i].Remote] {
				hasEvents, all[i].Facts.Enabled = true, all[i].Facts.Enabled && g.Facts.Enabled
			}
		}

		if !hasEvents {
			continue
		}

		err := c.ForEach(ctx, rest.PathV2+"backupgroups/"+url.PathEscape(g.Name)+"/tasks", nil, func(o rest.Object) {
			if task := o.Text("name"); task != "" {
				e.groups[task] = append(e.groups[task], g.Name)
			} else {
				rest.MeterOf(ctx).Skipped++
			}
		})
		if err != nil && !rest.IsNotFound(err) { // its tasks are then unscheduled
			return fmt.Errorf("the members of a task group: %w", err)
		}
	}

	return nil
}
