package table

import (
	"encoding/json"

	"bcm/internal/test/sesamsim/apierror"
)

// byName returns the row with a key that is no id, or with a label; nil if there is none. It
// refuses a label that several rows have, which is possible for locations.
func (t *Tx) byName(table, name string) (Row, error) {
	tab := t.db.tables[table]
	r := t.Get(table, name)
	if r != nil && tab.schema.Key != "id" {
		return r, nil
	}

	var found Row
	for r := range t.Rows(table) {
		if name == "" || r.Text(tab.schema.Label) != name {
			continue
		}
		if found != nil {
			return nil, apierror.BadRequest("%s: several objects are named %q; use the id", table, name)
		}

		found = r
	}

	return found, nil
}

// Resolve returns the row that v refers to: by id, by name, or by an object with one of them. A
// string is tried as a name before it is tried as a number.
func (f *Field) Resolve(t *Tx, v any) (Row, error) {
	if object, ok := v.(map[string]any); ok {
		if v = identifyingMember(t.Schema(f.RefersTo), object); v == nil {
			return nil, apierror.BadRequest("%s: the object must have an id or a name", f.Name)
		}
	}

	name, isName := v.(string)
	if isName {
		r, err := t.byName(f.RefersTo, name)
		if r != nil || err != nil {
			return r, err
		}
	}

	id, isID := AsInt(v)
	switch {
	case isID && t.ByID(f.RefersTo, id) != nil:
		return t.ByID(f.RefersTo, id), nil
	case isID:
		return nil, apierror.NotFound(f.RefersTo, id)
	case isName:
		return nil, apierror.NotFound(f.RefersTo, name)
	}

	return nil, apierror.BadRequest("%s: %s has the wrong type", f.Name, Abbreviate(v))
}

// identifyingMember returns the member that identifies an object of a table, nil if it has none.
func identifyingMember(d *Schema, object map[string]any) any {
	for _, member := range []string{d.Key, "id", d.Label} {
		v := object[member]
		id, isID := AsInt(v)
		if isID && member == "id" {
			return id
		}
		if v != nil {
			return v
		}
	}

	return nil
}

// reference returns the id of the row that v refers to.
func (f *Field) reference(t *Tx, v any) (any, error) {
	r, err := f.Resolve(t, v)
	if err != nil {
		return nil, err
	}
	return r.Int("id"), nil
}

// canonicalText returns the value of a text field. An object stands for its member
// [Field.Shorthand]. If the field refers to a table, an object or an id stands for the name of that
// row.
func (f *Field) canonicalText(t *Tx, v any) (any, error) {
	object, isObject := v.(map[string]any)
	_, isNumber := v.(json.Number)

	switch {
	case f.RefersTo != "" && (isObject || isNumber):
		r, err := f.Resolve(t, v)
		return r["name"], err
	case f.Shorthand != "" && isObject:
		v = object[f.Shorthand]
	}

	if s, ok := AsText(v); ok {
		return s, nil
	}

	return nil, apierror.BadRequest("%s: %s has the wrong type", f.Name, Abbreviate(v))
}

// References returns the ids of the rows that the elements of a list refer to.
func (f *Field) References(t *Tx, v any) ([]int64, error) {
	in, ok := v.([]any)
	if !ok {
		return nil, apierror.BadRequest("%s: the value must be a list", f.Name)
	}

	out := []int64{}
	seen := map[int64]bool{}
	for _, v := range in {
		r, err := f.Resolve(t, v)
		if err != nil {
			return nil, err
		}

		if id := r.Int("id"); !seen[id] {
			seen[id] = true
			out = append(out, id)
		}
	}

	return out, nil
}
