package table

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"bcm/internal/test/sesamsim/apierror"
)

// field returns the field with a name or alias. It ignores case, because clients differ in it
// (accessmode, usercomment).
func (d *Schema) field(name string) *Field {
	for i := range d.Fields {
		f := &d.Fields[i]
		if strings.EqualFold(f.Name, name) || containsFold(f.Aliases, name) {
			return f
		}
	}

	return nil
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(one string) bool { return strings.EqualFold(one, name) })
}

// Unwrap returns the object in a body such as {"backupTask": {…}}, or else the body itself. The
// wrapping member has the name of the table in the singular, or is one of [Schema.Wrappers].
// Other members of a wrapped body are options, which are ignored.
func (d *Schema) Unwrap(body map[string]any) map[string]any {
	if body[d.Key] != nil {
		return body
	}

	names := append([]string{strings.TrimSuffix(d.Name, "s")}, d.Wrappers...)
	return unwrap(body, names...)
}

// UnwrapFilter returns the object in a body such as {"filter": {…}}, or else the body itself.
func UnwrapFilter(body map[string]any) map[string]any { return unwrap(body, "filter") }

func unwrap(body map[string]any, wrappers ...string) map[string]any {
	for _, name := range slices.Sorted(maps.Keys(body)) {
		inner, isObject := body[name].(map[string]any)
		if isObject && containsFold(wrappers, name) {
			return inner
		}
	}

	return body
}

// checkExact refuses unknown members, aliases and wrappers if [Tx.Remote] is set. Public clients
// prove that the case doesn't matter, and that a task may be wrapped.
func (d *Schema) checkExact(t *Tx, body map[string]any) error {
	if !t.Remote {
		return nil
	}

	known := slices.Collect(maps.Keys(t.Show(d, Row{})))
	for _, f := range d.Fields {
		known = append(known, f.Name)
	}

	for _, name := range slices.Sorted(maps.Keys(unwrap(body, "backupTask"))) {
		if !containsFold(known, name) {
			return apierror.BadRequest("%s: unknown member %q", d.Name, name)
		}
	}

	return nil
}

// readBody returns the members of a body that may be set. Unknown members are ignored and logged.
//
// A body may have a field in several spellings, typically because the client sends back an answer
// in which it has changed one of them. The first spelling that differs from the stored row wins,
// beginning with the exact one. stored is nil for a new row.
func (d *Schema) readBody(t *Tx, stored Row, body map[string]any) (Row, error) {
	in := Row{}

	for _, name := range d.exactNamesFirst(body) {
		f := d.field(name)
		if f == nil {
			t.logUnknown(d.Name, name)
			continue
		}

		if f.ReadOnly {
			continue
		}

		earlier, repeated := in[f.Name]
		settled := body[name] == nil || !reflect.DeepEqual(earlier, stored[f.Name])
		if repeated && settled {
			continue
		}

		v, err := f.canonical(t, body[name])
		if err != nil {
			return nil, err
		}

		in[f.Name] = v
	}

	return in, nil
}

// exactNamesFirst returns the names in a body, with those that are spelled like a field first.
func (d *Schema) exactNamesFirst(body map[string]any) []string {
	var exact, others []string

	for _, name := range slices.Sorted(maps.Keys(body)) {
		f := d.field(name)
		if f != nil && f.Name == name {
			exact = append(exact, name)
		} else {
			others = append(others, name)
		}
	}

	return append(exact, others...)
}

// Member returns the value that a body has for a field in any spelling, nil if it has none.
func (d *Schema) Member(body map[string]any, field string) any {
	for _, name := range d.exactNamesFirst(body) {
		f := d.field(name)
		if f != nil && f.Name == field && body[name] != nil {
			return body[name]
		}
	}

	return nil
}
