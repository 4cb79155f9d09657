package configapi

import (
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
)

// apply makes the grid match a file. Sections that the file lacks stay as they are.
func apply(c *rest.Call, in *ApplyInput) (Plan, error) {
	file, err := readFile(c, in.YAML, in.Prune)
	if err != nil {
		return Plan{}, err
	}

	p, err := newPlanner(c)
	if err != nil {
		return Plan{}, err
	}

	var removals []*plannedChange
	for _, k := range kinds {
		entries, ok := file[k]
		if !ok {
			continue
		}

		if k.plan != nil {
			if err := cmp.Or(c.Access.Need(fsm.UsersRead, "the section "+k.section), k.checkReader(c)); err != nil {
				return Plan{}, err
			}

			k.plan(p, k, entries)
			continue
		}

		unnamed, err := p.applySection(k, entries)
		if err != nil {
			return Plan{}, err
		}
		if in.Prune {
			removals = append(unnamed, removals...) // objects go before those that they refer to
		}
	}

	for _, change := range removals {
		if len(p.mistakes) == 0 {
			p.note(change, p.rehearse(change))
		}
	}

	if len(p.mistakes) > 0 {
		return Plan{}, p.allMistakes()
	}

	return p.finish(in.Confirmation)
}

// applySection rehearses the entries of a section. It returns the removals of the objects that they don't name.
func (p *planner) applySection(k *kind, entries []*entry) (removals []*plannedChange, err error) {
	all := make([]object, 1)
	if k.key == "" {
		all[0], err = k.get(p.trial, "")
	} else {
		all, err = k.all(p.trial)
	}

	if err != nil {
		return nil, err
	}

	present := map[string]object{}
	for _, o := range all {
		present[o.text(k.key)] = o
	}

	for _, e := range entries {
		if err := p.call.CheckCaller(); err != nil {
			return nil, err
		}

		name := e.fields.text(k.key)
		change := &plannedChange{kind: k, entry: e, before: present[name]}
		change.Name, change.Line = name, e.line
		delete(present, name)

		p.note(change, p.applyEntry(change))
	}

	for _, name := range slices.Sorted(maps.Keys(present)) {
		isImported := k == groups && present[name]["origin"] != fsm.OriginCluster // older exports lack these
		if present[name]["predefined"] != true && !isImported {
			change := &plannedChange{kind: k, step: k.step(k.remove, name, nil)}
			change.Action, change.Name = removeAction, name
			removals = append(removals, change)
		}
	}

	return removals, nil
}

// applyEntry rehearses the change that an entry asks for, if any.
func (p *planner) applyEntry(change *plannedChange) error {
	k := change.kind
	if k.prepare != nil {
		if err := k.prepare(change.entry); err != nil {
			return change.explain(err)
		}
	}

	if k.postpone != nil {
		k.postpone(p, change.entry)
	}

	change.later = k.laterFields(change.entry.fields, change.before)
	body, err := k.request(change.entry.fields, change.before)
	if err == nil && k.complete != nil {
		change.derived, err = k.complete(p.trial, change.entry.fields, change.before)
		maps.Copy(body, change.derived)
	}

	switch {
	case err != nil:
		return change.explain(err)
	case change.before == nil:
		change.Action, change.step = createAction, k.step(k.create, change.Name, body)
	case len(body) > 0:
		change.Action, change.step = updateAction, k.step(k.update, change.Name, body)
	case len(change.later) > 0:
		change.Action, change.step = updateAction, k.step(k.show, change.Name, nil)
	default:
		return nil
	}

	if k.create == k.update { // the request replaces all fields, and its path has the name
		all := asObject(k.form.fill(change.entry.fields, nil))
		delete(all, k.key)
		change.step.Body = all
	}

	return p.rehearse(change)
}

// request returns the fields that differ between an entry and an object, or the defaults if there is none.
// Sending others could need rights that the change itself doesn't need.
func (k *kind) request(entry, before object) (object, error) {
	var base object
	if k.key == "" {
		base = before
	}

	body, present := asObject(k.form.fill(entry, base)), asObject(k.form.fill(before, nil))
	maps.DeleteFunc(body, func(field string, value any) bool {
		return slices.Contains(k.derived, field) || slices.Contains(k.later, field) ||
			reflect.DeepEqual(value, present[field])
	})

	for _, field := range k.fixed {
		if before != nil && body[field] != nil {
			return nil, rest.Invalid(field, "must stay %v; for another one, give the %s a new name",
				present[field], k.noun)
		}
	}

	return body, nil
}

// laterFields returns those of them that an entry changes.
func (k *kind) laterFields(entry, before object) object {
	fields, present := object{}, asObject(k.form.fill(before, nil))
	for _, name := range k.later {
		if entry[name] != nil && !reflect.DeepEqual(entry[name], present[name]) {
			fields[name] = entry[name]
		}
	}

	return fields
}

// note keeps the error of an entry, unless it only lacks an object whose own entry was refused.
func (p *planner) note(change *plannedChange, err error) {
	if err == nil {
		return
	}

	refusal, ok := errors.AsType[*fsm.Error](err)
	if !ok || !slices.Contains(p.refused, refusal.Missing) {
		p.mistakes = append(p.mistakes, err)
	}

	p.refused = append(p.refused, fsm.ObjectRef{Noun: change.kind.noun, Name: change.Name})
}

// allMistakes returns one error with the code of the first mistake.
func (p *planner) allMistakes() error {
	const shown = 20
	if len(p.mistakes) == 1 {
		return p.mistakes[0]
	}

	var texts []string
	for _, err := range p.mistakes[:min(len(p.mistakes), shown)] {
		texts = append(texts, p.call.Filter().RedactError(err, p.call.RequestText()).Error())
	}

	return fsm.Errorf(fsm.CodeOf(p.mistakes[0]), "the file has %d mistakes:\n%s",
		len(p.mistakes), strings.Join(texts, "\n"))
}
