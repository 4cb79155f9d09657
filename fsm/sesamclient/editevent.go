package sesamclient

import (
	"fmt"
	"maps"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/sesamsync"
)

// On a server, the schedule, the level and the media pool belong to an event, and a task may have several.

// editEvents changes the event that an edit means, or adds one.
func (c *Change) editEvents(events []*fsm.RemoteObject) error {
	doc, err := c.eventMembers()
	if err != nil {
		return err
	}

	events = slices.DeleteFunc(events, func(e *fsm.RemoteObject) bool { return isBlocking(sesamdoc.Parse(e.Doc)) })
	removes := c.Schedule != nil && *c.Schedule == ""
	meant := meantEvents(events, doc)
	if removes {
		meant = slices.DeleteFunc(events, func(e *fsm.RemoteObject) bool { return !hasMembers(e, doc) })
	}

	switch {
	case removes:
	case len(meant) == 0:
		return c.addEvent(doc)
	case len(meant) > 1:
		return fsm.Errorf(fsm.Conflict, "task %s has %d events; give the level or the schedule of the one to change",
			c.Name, len(events))
	}

	for _, event := range meant {
		if !isOwnEvent(c.in.t, event, c.Name) {
			return fsm.Errorf(fsm.Conflict, "task %s has this event through its group %s; change that on the server",
				c.Name, event.Parent)
		}

		o := reference(event)
		o.Parent, o.Doc = c.Name, doc.Encode()
		o.Do = fsm.ChangeStep
		if removes {
			o.Do = fsm.RemoveStep
		}

		c.Objects = append(c.Objects, o)
		c.compareRetention(event, doc)
	}

	return nil
}

// compareRetention notes a loss if an event gets a pool that keeps backups for less time than that of an earlier
// event or result.
func (c *Change) compareRetention(earlier *fsm.RemoteObject, event sesamdoc.Object) {
	before, after := c.in.poolDays(sesamdoc.Parse(earlier.Doc).Name("mediaPool")),
		c.in.poolDays(event.Name("mediaPool"))
	if event["mediaPool"] != nil && after < before {
		c.Loss = fmt.Sprintf("it shortens the retention of task %s from %d to %s",
			c.Name, before, fsm.Plural(after, "day"))
	}
}

// meantEvents returns the only event, or else those with the given schedule, or else those with the given level.
func meantEvents(events []*fsm.RemoteObject, doc sesamdoc.Object) []*fsm.RemoteObject {
	for _, member := range []string{"scheduleName", "fdiType"} {
		found := slices.DeleteFunc(slices.Clone(events), func(e *fsm.RemoteObject) bool {
			return doc[member] == nil || !hasMembers(e, sesamdoc.Object{member: doc[member]})
		})
		if len(found) > 0 {
			events = found
		}
	}

	return events
}

func hasMembers(event *fsm.RemoteObject, members sesamdoc.Object) bool {
	return len(sesamdoc.Parse(event.Doc).Lacks(event.Kind, members)) == 0
}

// eventMembers returns the members that the edit sets.
func (c *Change) eventMembers() (sesamdoc.Object, error) {
	doc := sesamdoc.Object{}
	if name := fsm.ValueOf(c.Schedule); name != "" {
		schedule := c.in.find(fsm.ServerSchedule, name)
		if schedule == nil {
			return nil, fsm.InvalidField("schedule", "%s has no schedule %q; see bcm schedule list --origin %s",
				c.in.name, name, advice.Quote(c.in.name))
		}

		doc["scheduleName"], c.Uses = name, append(c.Uses, schedule)
	}

	if c.Level != nil {
		if sesamdoc.Levels[*c.Level] == "" {
			return nil, fsm.NotOneOf("level", *c.Level, slices.Sorted(maps.Keys(sesamdoc.Levels)))
		}
		doc["fdiType"] = levelMember(*c.Level)
	}

	if c.Pool != nil {
		if err := c.in.checkPool("pool", *c.Pool); err != nil {
			return nil, err
		}
		doc["mediaPool"], c.Uses = *c.Pool, append(c.Uses, c.in.find(fsm.ServerPool, *c.Pool))
	}

	return doc, nil
}

func levelMember(level fsm.Level) map[string]any {
	return map[string]any{"value": sesamdoc.Levels[level][:1], "cfdi": sesamdoc.Levels[level]}
}

func (c *Change) addEvent(doc sesamdoc.Object) error {
	if c.Pool == nil && len(c.in.pools) != 1 {
		return fsm.InvalidField("pool", "name the media pool for the backups; %s has %s",
			c.in.name, c.in.describePools())
	}
	if c.Pool == nil {
		doc["mediaPool"] = c.in.pools[0].Name
	}
	if c.Level == nil {
		doc["fdiType"] = levelMember(fsm.Full)
	}

	for _, result := range sesamsync.RemoteObjectsOf(c.in.t, c.in.server.ID, fsm.ServerResult) {
		if result.Parent == c.Name && c.Do == fsm.ChangeStep {
			c.compareRetention(result, doc)
		}
	}

	doc["name"] = c.Name
	event := fsm.DefinedObject{Kind: fsm.ServerEvent, Name: c.Name, Parent: c.Name}
	c.Objects = append(c.Objects, c.in.create(c.purpose, event, doc))

	return nil
}
