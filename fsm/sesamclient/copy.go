package sesamclient

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// copyDefinition turns the source's definition into the objects that the target gets.
func (p *Plan) copyDefinition(original fsm.DefinedObject) {
	if p.usesPresentClient() {
		p.noteChoice(SameClient + original.Name)
		p.Move.Objects = append(p.Move.Objects, reference(p.to.find(original.Kind, original.Name)))
	} else {
		p.copyClient(original)
	}

	for _, task := range p.definition.Of(fsm.ServerTask) {
		p.copyTask(task, original.Enabled)
	}
}

// usesPresentClient reports whether a person has said that the target's client of that name is the same machine. One
// that belongs to another move is not.
func (p *Plan) usesPresentClient() bool {
	m := p.Move
	other := p.to.t.MoveOf(p.To, m.Client)
	isFree := p.to.find(fsm.ServerClient, m.Client) != nil && (other == nil || other.ID == m.ID)

	return p.hasChosen(SameClient+m.Client) && isFree && p.from != p.to
}

// isMadeByHand reports whether the present client has a task that no move has made.
func (p *Plan) isMadeByHand(task string) bool {
	name := p.Move.To.NameOf(task)
	copied := fsm.Definition{Objects: p.earlier.Objects}.Find(fsm.ServerTask, name)

	return p.usesPresentClient() && taskAt(p.to.t, p.Move, p.Move.To, task) != nil && copied == nil
}

// comesWithOffer reports whether a task of the target belongs to the client that the plan offers as the same machine.
func (p *Plan) comesWithOffer(task string) bool {
	present := p.to.find(fsm.ServerTask, task)
	return present != nil && slices.Contains(p.Offers, SameClient+present.Parent)
}

func (p *Plan) copyClient(original fsm.DefinedObject) {
	m := p.Move
	client := p.to.create(m.ID, original, p.portable(original))
	present := p.to.find(client.Kind, client.Name)
	isSame := present != nil && (present.Remote == m.To.Remote || present.Remote == client.Remote)

	switch {
	case isSame:
		client.Do, client.Remote = fsm.ChangeStep, present.Remote
		client.Parent = LocationOf(p.to.t, present)
	case p.isTaken(client.Kind, client.Name):
		p.block(nameInUse, client.Kind, client.Name, p.to.name)
		if present != nil && !p.hasChosen(SameClient+client.Name) {
			p.Offers = withText(p.Offers, "%s", SameClient+client.Name)
		}
	}

	for _, location := range p.to.newLocations(client.Parent) {
		if source := p.definition.Find(location.Kind, location.Name); source != nil {
			location.Doc, location.Entries = p.portable(*source).Encode(), p.translate(source.Entries)
		}
		m.Objects = append(m.Objects, location)
	}

	client.Entries = nil
	if p.from != p.to || !isSame || client.Remote != original.Remote {
		client.Entries = p.entriesFor(client, original.Entries)
	}

	m.To.Remote, m.Objects = client.Remote, append(m.Objects, client)
}

// portable returns the members that the copy of an object gets, and names the others in the preview.
func (p *Plan) portable(o fsm.DefinedObject) sesamdoc.Object {
	doc, _ := sesamdoc.Parse(o.Doc).Portable()
	if p.to.t.AwaitsFormat(17) {
		return doc
	}

	known, unknown := doc.Known(o.Kind)
	if len(unknown) > 0 && !p.givesUp() {
		p.note("%s %s has settings that bcm doesn't know and doesn't copy: %s; set them on %s",
			o.Kind, o.Name, strings.Join(unknown, ", "), p.to.name)
	}

	return known
}

const nameInUse = "the %s name %s is in other use on %s"

// isTaken reports whether a new client or task can't have a name on the target.
func (p *Plan) isTaken(kind fsm.RemoteKind, name string) bool {
	lost, _ := p.to.t.KeptClients.Get(fsm.RemoteObjectID(p.To, kind, name))
	return p.to.isTaken(kind, name) || p.from != p.to && fsm.ValueOf(lost).Lost
}

// nameNewTask chooses the name of a task that the target lacks.
func (p *Plan) nameNewTask(task string) {
	place := &p.Move.To
	name := place.NameOf(task)
	if !p.hasChosen(RenameTasks) || !p.isTaken(fsm.ServerTask, name) {
		return
	}

	for n := 1; p.isTaken(fsm.ServerTask, name) || p.from.isTaken(fsm.ServerTask, name); n++ {
		name = p.nthName(task, n)
	}

	place.Names = fsm.WithEntry(place.Names, task, name)
}

// nthName returns a name for an object whose own is in other use.
func (p *Plan) nthName(name string, n int) string {
	if n == 1 {
		return name + "-" + p.from.name
	}
	return fmt.Sprint(name, "-", p.from.name, "-", n)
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
	progress.UsualBytes = cmp.Or(p.awaitedBytes[name], original.UsualBytes)
	isUnchanged := sameTarget && present != nil && bytes.Equal(before.Digest, progress.Digest)

	hasStayed := p.from == p.to && !hasLeft && p.kept.Find(original.Kind, name) == nil
	if hasStayed || isUnchanged && before.Scheduled && before.BackedUp && present.Facts.Enabled {
		progress.BackedUp, progress.Scheduled = true, true
		if present.Facts.Enabled {
			m.Tasks = append(m.Tasks, progress)
		}
		return
	}

	doc := p.portable(original)
	doc["exec"] = original.Enabled || hasLeft
	isRunning := clientIsEnabled && doc.Bool("exec", true)

	var events []sesamdoc.Object
	if p.isMadeByHand(name) {
		events = eventDocuments(p.to.t, present)
	} else {
		events = p.writeTask(original, doc, present)
	}

	hasSameSource := present != nil && len(sesamdoc.Parse(present.Doc).Lacks(original.Kind, doc)) == 0
	wasStarted := sameTarget && before.Since != 0
	if wasStarted && hasSameSource && before.SmallSaveset == "" { // its backup still counts
		progress.Since, progress.UsualBytes = before.Since, before.UsualBytes
	}

	if isRunning {
		progress.Pool, progress.Starts = p.firstPool(name, events), p.startsOf(name)
		hasNewEvents := len(events) > len(p.definition.EventsOf(name))
		progress.StartsOutside, progress.Interval = original.StartsOutside && !hasNewEvents, original.Interval
		m.Tasks = append(m.Tasks, progress)
		p.noteHistory(original, progress)
	}
}

// writeTask adds the objects that create or change a task on the target, and returns its events there.
func (p *Plan) writeTask(task fsm.DefinedObject, doc sesamdoc.Object, present *fsm.RemoteObject) []sesamdoc.Object {
	name, entries := task.Name, task.Entries
	if present == nil {
		p.nameNewTask(name)
	}

	task.Name = p.Move.To.NameOf(name)
	task.UsualBytes, task.CopyPools = 0, nil
	task.StartsOutside, task.Interval = false, 0
	task = p.to.create(p.Move.ID, task, doc)
	task.Entries = p.entriesFor(task, entries)
	if present != nil {
		task.Do = fsm.ChangeStep
	} else if p.isTaken(task.Kind, task.Name) && !p.comesWithOffer(task.Name) {
		p.blockUnless(RenameTasks, nameInUse, task.Kind, task.Name, p.to.name)
	}

	if task.Name != name {
		p.note("task %s is called %s on %s", name, task.Name, p.to.name)
	}

	p.Move.Objects = append(p.Move.Objects, task)
	return p.copyEvents(name, present)
}

// noteHistory warns about what the results of a task show, or don't.
func (p *Plan) noteHistory(task fsm.DefinedObject, progress fsm.MovedTask) {
	if p.givesUp() || p.to.t.ReplaysBefore(16) {
		return
	}

	if len(task.CopyPools) > 0 {
		p.note("%s has copied the backups of %s to %s; bcm copies no migration, so set one up on %s",
			p.from.name, task.Name, strings.Join(task.CopyPools, ", "), p.to.name)
	}
	if progress.UsualBytes == 0 && p.earlier.Task(task.Name) == nil {
		p.note("the usual size of %s is unknown, so any first backup that is not empty counts", task.Name)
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
		choice := choiceForEvent(p.definition, event)
		if choice != "" && p.hasChosen(choice) {
			continue
		}

		doc := p.portable(event)
		event.Parent = p.Move.To.NameOf(task)
		doc["exec"], doc["name"] = event.Enabled, event.Parent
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
