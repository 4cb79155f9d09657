package sesamclient

import (
	"bytes"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// copySchedule returns the name of an equal schedule on the target, which the move creates if need be. It prefers
// those of the events that the task has there from an earlier stay.
func (p *Plan) copySchedule(original fsm.DefinedObject, events []sesamdoc.Object) string {
	doc := p.portable(original)
	isEqual := func(name string) bool {
		there := p.scheduleOnTarget(name)
		return there != nil && len(there.Lacks(original.Kind, doc))+len(doc.Lacks(original.Kind, there)) == 0
	}

	name := strings.TrimSuffix(original.Name, "-"+p.to.name) // it may have come from there
	if !isEqual(name) {
		name = original.Name
	}

	for _, event := range events {
		if isEqual(event.Name("scheduleName")) {
			name = event.Name("scheduleName")
		}
	}

	isTaken := func(name string) bool { return p.to.isTaken(original.Kind, name) || p.planned[name] != nil }
	for n := 1; isTaken(name) && !isEqual(name); n++ {
		name = p.nthName(original.Name, n)

		tried := fsm.Definition{Objects: p.earlier.Objects}.Find(original.Kind, name)
		if p.earlier.To.Server == p.To && bytes.Equal(fsm.ValueOf(tried).Doc, doc.Encode()) {
			break // if the server has altered it, a further copy would not help
		}
	}

	if len(name) > len(original.Name) {
		p.note("the schedule %s becomes %s, because that of %s differs", original.Name, name, p.to.name)
	}

	schedule := p.to.create("", fsm.DefinedObject{Kind: original.Kind, Name: name}, doc)
	if !isEqual(name) || p.to.find(original.Kind, name) == nil {
		schedule.Entries = p.translate(original.Entries)
	}
	if (fsm.Definition{Objects: p.Move.Objects}).Find(schedule.Kind, name) == nil {
		p.Move.Objects = append(p.Move.Objects, schedule)
	}

	return name
}

// scheduleOnTarget returns the schedule that the target has under a name, or that another move is about to create.
func (p *Plan) scheduleOnTarget(name string) sesamdoc.Object {
	if m := p.to.find(fsm.ServerSchedule, name); m != nil {
		return sesamdoc.Parse(m.Doc)
	}
	return p.planned[name]
}

// reserveSchedules keeps other moves from using the names of a move's new schedules for other times. Clients that a
// server has lost on different days may have different schedules of one name.
func (p *Planner) reserveSchedules(m *fsm.ClientMove) {
	if p.to.t.ReplaysBefore(16) {
		return
	}

	for _, o := range m.Objects {
		if o.Kind == fsm.ServerSchedule && p.planned[o.Name] == nil {
			p.planned[o.Name] = sesamdoc.Parse(o.Doc)
		}
	}
}
