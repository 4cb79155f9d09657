package configapi

import (
	"maps"
	"reflect"
	"slices"

	"bcm/api/rest"
)

// apply makes the grid match a file. Sections that the file lacks stay as they are.
func apply(c *rest.Call, in *ApplyInput) (Plan, error) {
	file, err := readFile(in.YAML)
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

		unnamed, err := p.applySection(k, entries)
		if err != nil {
			return Plan{}, err
		}
		if in.Prune {
			removals = append(unnamed, removals...) // objects go before those that they refer to
		}
	}

	for _, change := range removals {
		if err := p.rehearse(change); err != nil {
			return Plan{}, err
		}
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
		name := e.fields.text(k.key)
		change := &plannedChange{kind: k, entry: e, before: present[name]}
		change.Name, change.Line = name, e.line
		delete(present, name)

		if err := p.applyEntry(change); err != nil {
			return nil, err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(present)) {
		if present[name]["predefined"] != true {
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
		return slices.Contains(k.derived, field) || reflect.DeepEqual(value, present[field])
	})

	for _, field := range k.fixed {
		if before != nil && body[field] != nil {
			return nil, rest.Invalid(field, "must stay %v; for another one, give the %s a new name",
				present[field], k.noun)
		}
	}

	return body, nil
}
