package table

import (
	"strings"

	"bcm/internal/test/sesamsim/apierror"
)

// Find returns the rows that match a filter, sorted by key. All members must match; a list
// matches if any of its elements does. Null and unknown members are ignored.
func (t *Tx) Find(d *Schema, filter map[string]any) ([]Row, error) {
	out := []Row{}
	filter = UnwrapFilter(filter)
	for name := range filter {
		if d.field(name) == nil && d.Match == nil {
			t.logUnknown(d.Name, name)
		}
	}

	for _, r := range t.All(d.Name) {
		ok, err := t.matchesFilter(d, r, filter)
		if err != nil {
			return nil, err
		}
		if ok {
			out = append(out, r)
		}
	}

	return out, nil
}

// matchesFilter reports whether a row matches a filter.
func (t *Tx) matchesFilter(d *Schema, r Row, filter map[string]any) (bool, error) {
	allMatch := true
	for name, want := range filter {
		if want == nil || d.ignores(name) {
			continue
		}

		ok, err := t.matches(d, r, name, want)
		if err != nil {
			return false, err
		}

		allMatch = allMatch && ok // an invalid filter is an error even if another one excludes the row
	}

	return allMatch, nil
}

func (d *Schema) ignores(name string) bool {
	return containsFold(d.IgnoredFilters, name)
}

func (t *Tx) matches(d *Schema, r Row, name string, want any) (bool, error) {
	if d.Match != nil {
		known, ok, err := d.Match(t, r, name, want)
		if known || err != nil {
			return ok, err
		}
	}

	f := d.field(name)
	if f == nil || f.Hidden || f.Secret {
		return true, nil
	}

	return f.Matches(t, r[f.Name], want)
}

// Matches reports whether a value matches what is wanted: one value, or any element of a list.
func (f *Field) Matches(t *Tx, v, want any) (bool, error) {
	wants, isList := want.([]any)
	if !isList {
		return f.equals(t, v, want)
	}
	if len(wants) == 0 {
		return true, nil
	}

	matched := false
	for _, w := range wants {
		ok, err := f.equals(t, v, w)
		if err != nil {
			return false, err
		}
		matched = matched || ok
	}

	return matched, nil
}

func (f *Field) equals(t *Tx, v, want any) (bool, error) {
	if want == "*" {
		return true, nil
	}

	pattern, _ := want.(string)
	if strings.Contains(pattern, "*") && t.Remote {
		return v == pattern, nil
	}

	switch f.Kind {
	case Text:
		return f.equalsText(t, v, want)
	case Day:
		day, err := f.canonical(t, want)
		return err == nil && v != nil && t.sameDay(v, day), err
	case Ref, Integer:
		if f.RefersTo != "" {
			return f.matchesReference(t, v, want)
		}
	case IDs:
		l, _ := v.([]int64)
		for _, id := range l {
			ok, err := f.matchesReference(t, id, want)
			if ok || err != nil {
				return ok, err
			}
		}

		return false, nil
	case Object, List, Anything:
		return contains(v, want), nil
	}

	w, err := f.canonical(t, want)
	return w == v, err
}

func (f *Field) equalsText(t *Tx, v, want any) (bool, error) {
	have, _ := v.(string)

	_, isName := want.(string)
	if f.RefersTo != "" && !isName {
		return f.matchesReference(t, t.Named(f.RefersTo, have)["id"], want)
	}

	pattern, err := f.canonicalText(t, want)
	if err != nil {
		return false, err
	}

	return Glob(pattern.(string), have), nil
}

// matchesReference reports whether a reference matches an id, a name, or an object with members of
// the referenced row.
func (f *Field) matchesReference(t *Tx, v, want any) (bool, error) {
	id, isSet := v.(int64)
	r := t.ByID(f.RefersTo, id)
	switch want := want.(type) {
	case map[string]any:
		for name, w := range want {
			d := t.Schema(f.RefersTo)
			g := d.field(name)
			if isSet && r != nil && g != nil && w != nil {
				ok, err := g.equals(t, r[g.Name], w)
				if !ok || err != nil {
					return false, err
				}
			}
		}

		return isSet, nil
	case string:
		if isSet && r != nil && Glob(want, r.Text(t.Schema(f.RefersTo).Label)) {
			return true, nil
		}
	}

	n, ok := AsInt(want)
	_, name := want.(string)
	if !ok && !name {
		return false, apierror.BadRequest("%s: %s has the wrong type", f.Name, Abbreviate(want))
	}

	return ok && isSet && n == id, nil
}

// contains reports whether have has every member of want with the same value. A string in want
// matches an object's value, name or id.
func contains(have, want any) bool {
	switch h := have.(type) {
	case map[string]any:
		if m, ok := want.(map[string]any); ok {
			for k, w := range m {
				if w != nil && !contains(h[k], w) {
					return false
				}
			}

			return true
		}

		return contains(h["value"], want) || contains(h["name"], want) || contains(h["id"], want)
	case []any:
		for _, v := range h {
			if contains(v, want) {
				return true
			}
		}
		return false
	}

	a, aok := AsText(have)
	b, bok := AsText(want)
	return aok && bok && Glob(b, a)
}

// Glob reports whether s matches a pattern in which * stands for any characters. Only a lone *
// is documented; the rest is an assumption.
func Glob(pattern, s string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == s
	}
	if !strings.HasPrefix(s, parts[0]) {
		return false
	}

	s = s[len(parts[0]):]
	last := len(parts) - 1
	for _, p := range parts[1:last] {
		i := strings.Index(s, p)
		if i < 0 {
			return false
		}
		s = s[i+len(p):]
	}

	return strings.HasSuffix(s, parts[last])
}
