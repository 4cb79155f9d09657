package sesamclient

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// copyDefinition turns the source's definition into the objects that the target gets.
func (p *Plan) copyDefinition(original fsm.DefinedObject) {
	m := p.Move
	client := p.to.create(m.ID, original, portable(original))
	present := p.to.find(client.Kind, client.Name)
	isSame := present != nil && (present.Remote == m.To.Remote || present.Remote == client.Remote)

	if isSame {
		client.Do, client.Remote = fsm.ChangeStep, present.Remote
		client.Parent = LocationOf(p.to.t, present)
	} else {
		p.claim(client)
	}

	for _, location := range p.to.newLocations(client.Parent) {
		if source := p.definition.Find(location.Kind, location.Name); source != nil {
			location.Doc, location.Entries = portable(*source).Encode(), p.translate(source.Entries)
		}
		m.Objects = append(m.Objects, location)
	}

	client.Entries = nil
	if p.from != p.to || !isSame || client.Remote != original.Remote {
		client.Entries = p.entriesFor(client, original.Entries)
	}

	m.To.Remote, m.Objects = client.Remote, append(m.Objects, client)
	for _, task := range p.definition.Of(fsm.ServerTask) {
		p.copyTask(task, original.Enabled)
	}
}

func portable(o fsm.DefinedObject) sesamdoc.Object {
	doc, _ := sesamdoc.Parse(o.Doc).Portable()
	return doc
}

// claim blocks the move unless the name of a new client or task is free on the target.
func (p *Plan) claim(o fsm.DefinedObject) {
	lost, _ := p.to.t.KeptClients.Get(fsm.RemoteObjectID(p.To, o.Kind, o.Name))
	if p.to.isTaken(o.Kind, o.Name) || p.from != p.to && fsm.ValueOf(lost).Lost {
		p.block("the %s name %s is in other use on %s", o.Kind, o.Name, p.to.name)
	}
}

// newLocations returns the locations on the way to a path that the server lacks.
func (in *Inventory) newLocations(path string) (all []fsm.DefinedObject) {
	for _, name := range pathsTo(path) {
		if in.find(fsm.ServerLocation, name) == nil {
			all = append(all, in.create("", fsm.DefinedObject{Kind: fsm.ServerLocation, Name: name}, sesamdoc.Object{}))
		}
	}

	return all
}

func (p *Plan) copyTask(original fsm.DefinedObject, clientIsEnabled bool) {
	m, name := p.Move, original.Name
	present := taskAt(p.to.t, m, m.To, name)
	before, sameTarget := fsm.ValueOf(p.earlier.Task(name)), p.earlier.To.Server == p.To
	hasLeft := p.hasLeft(name)
	progress := fsm.MovedTask{Name: name, Since: afterRuns(present, p.now), Digest: digestOf(p.definition, name)}
	isUnchanged := sameTarget && present != nil && bytes.Equal(before.Digest, progress.Digest)

	hasStayed := p.from == p.to && !hasLeft && p.kept.Find(original.Kind, name) == nil
	if hasStayed || isUnchanged && before.Scheduled && before.BackedUp && present.Facts.Enabled {
		progress.BackedUp, progress.Scheduled = true, true
		if present.Facts.Enabled {
			m.Tasks = append(m.Tasks, progress)
		}
		return
	}

	doc := portable(original)
	doc["exec"] = original.Enabled || hasLeft
	task := p.to.create(m.ID, original, doc)
	task.Entries = p.entriesFor(task, original.Entries)
	if present != nil {
		task.Do = fsm.ChangeStep
	} else {
		p.claim(task)
	}

	m.Objects = append(m.Objects, task)
	events := p.copyEvents(name, present)
	if sameTarget && before.Since != 0 && present != nil &&
		len(sesamdoc.Parse(present.Doc).Lacks(task.Kind, doc)) == 0 {
		progress.Since = before.Since // its backup still counts
	}

	if clientIsEnabled && doc.Bool("exec", true) {
		progress.Pool = p.firstPool(name, events)
		m.Tasks = append(m.Tasks, progress)
	}
}

// hasLeft reports whether an unfinished move may have stopped a task on the source. A move that was redirected during
// that step has no record of it.
func (p *Plan) hasLeft(task string) bool {
	old, source := p.earlier, p.Move.From
	runsThere := func(place fsm.ClientPlace) bool {
		return place.Server != source && IsScheduled(p.to.t, taskAt(p.to.t, old, place, task))
	}

	return fsm.ValueOf(old.Place(source)).Stopped[task] != 0 ||
		old.Task(task) != nil && (old.Task(task).Scheduled || slices.ContainsFunc(old.Former, runsThere))
}

// copyEvents gives a task the events that it lacks on the target, and returns all that it will have. The events of its
// groups become its own, because no call for groups is known. present may be nil.
func (p *Plan) copyEvents(task string, present *fsm.RemoteObject) (all []sesamdoc.Object) {
	var unmatched []sesamdoc.Object
	if present != nil {
		unmatched = eventDocuments(p.to.t, present)
	}
	if p.givesUp() {
		return unmatched
	}

	for _, event := range p.definition.EventsOf(task) {
		doc := portable(event)
		doc["exec"], doc["name"] = event.Enabled, task
		if schedule := p.definition.Find(fsm.ServerSchedule, doc.Name("scheduleName")); schedule != nil {
			doc["scheduleName"] = p.copySchedule(*schedule, unmatched)
		}

		pool := doc.Name("mediaPool")
		delete(doc, "mediaPool")
		isAlike := func(other sesamdoc.Object) bool { return len(other.Lacks(event.Kind, doc)) == 0 }

		if i := slices.IndexFunc(unmatched, isAlike); i >= 0 {
			doc = unmatched[i]
			unmatched = slices.Delete(unmatched, i, i+1)
		} else {
			doc["mediaPool"] = p.poolFor(pool)
			p.Move.Objects = append(p.Move.Objects, p.to.create(p.Move.ID+task, event, doc))
		}

		p.compareRetention(pool, doc.Name("mediaPool"))
		all = append(all, doc)
		if doc.Number("priority") != all[0].Number("priority") {
			p.note("the events of %s differ in priority; if one of them blocks others, check it on %s", task, p.to.name)
		}
	}

	if len(unmatched) > 0 {
		p.note("task %s keeps %s on %s", task, fsm.Plural(len(unmatched), "further event"), p.to.name)
	}

	return all
}

// eventDocuments returns the events of a task. Those of a disabled group count as disabled.
func eventDocuments(t *fsm.Tables, task *fsm.RemoteObject) (all []sesamdoc.Object) {
	for _, event := range EventsOf(t, task) {
		if doc := sesamdoc.Parse(event.Doc); doc != nil {
			doc["exec"] = event.Facts.Enabled
			all = append(all, doc)
		}
	}

	return all
}

// copySchedule returns the name of an equal schedule on the target, which the move creates if need be. It prefers
// those of the events that the task has there from an earlier stay.
func (p *Plan) copySchedule(original fsm.DefinedObject, events []sesamdoc.Object) string {
	doc := portable(original)
	isEqual := func(name string) bool {
		there := sesamdoc.Parse(fsm.ValueOf(p.to.find(original.Kind, name)).Doc)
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

	for n := 1; p.to.isTaken(original.Kind, name) && !isEqual(name); n++ {
		name = original.Name + "-" + p.from.name
		if n > 1 {
			name += fmt.Sprint("-", n)
		}

		tried := fsm.Definition{Objects: p.earlier.Objects}.Find(original.Kind, name)
		if p.earlier.To.Server == p.To && bytes.Equal(fsm.ValueOf(tried).Doc, doc.Encode()) {
			break // if the server has altered it, a further copy would not help
		}
	}

	if len(name) > len(original.Name) {
		p.note("the schedule %s becomes %s, because that of %s differs", original.Name, name, p.to.name)
	}

	schedule := p.to.create("", fsm.DefinedObject{Kind: original.Kind, Name: name}, doc)
	if !isEqual(name) {
		schedule.Entries = p.translate(original.Entries)
	}
	if (fsm.Definition{Objects: p.Move.Objects}).Find(schedule.Kind, name) == nil {
		p.Move.Objects = append(p.Move.Objects, schedule)
	}

	return name
}

// poolFor returns the target's media pool for one of the source, or nil for an event without a pool.
func (p *Plan) poolFor(old string) any {
	pool := cmp.Or(p.Move.Pools[old], fsm.ValueOf(p.to.find(fsm.ServerPool, old)).Name, p.Move.Pools[OtherPools])
	if pool != "" {
		return pool
	}

	if old != "" {
		p.block("%s has no media pool %s; choose one with --pool %[2]s=POOL: it has %s",
			p.to.name, old, p.to.describePools())
	}

	return nil
}

func (p *Plan) compareRetention(old, pool string) {
	before := sesamdoc.Parse(fsm.ValueOf(p.definition.Find(fsm.ServerPool, old)).Doc).Number("eol")
	days := p.to.poolDays(pool)
	if pool != "" && days < before {
		p.Shorter = true
		p.note("shorter retention: %s on %s keeps backups for %s, and %s did for %d",
			pool, p.to.name, fsm.Plural(days, "day"), old, before)
	}
}

// firstPool returns the media pool for a task's first backup: of those of its full events, or else of all its events,
// the one that keeps backups longest.
func (p *Plan) firstPool(task string, events []sesamdoc.Object) string {
	var full, others, all []string
	for _, doc := range events {
		others = append(others, doc.Name("mediaPool"))
		if doc.Level() == "F" && doc.Bool("exec", true) {
			full = append(full, doc.Name("mediaPool"))
		}
	}

	for _, pool := range p.to.pools {
		all = append(all, pool.Name)
	}

	given := slices.Sorted(maps.Values(p.Move.Pools))
	for _, pools := range [][]string{full, others, {p.Move.Pools[OtherPools]}, given, all} {
		pools = fsm.Without(pools, []string{""})
		if len(pools) > 0 {
			return slices.MaxFunc(pools, func(a, b string) int {
				return cmp.Compare(p.to.poolDays(a), p.to.poolDays(b))
			})
		}
	}

	if len(events) == 0 {
		p.block("%s has no media pool for task %s; create one there", p.to.name, task)
	}

	return ""
}
