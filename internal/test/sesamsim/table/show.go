package table

// Show returns a row as it appears in responses.
func (t *Tx) Show(d *Schema, r Row) map[string]any {
	out := make(map[string]any, len(d.Fields))
	for i := range d.Fields {
		f := &d.Fields[i]
		v := r[f.Name]
		switch {
		case f.Hidden, f.Optional && v == nil:
			continue
		case f.Secret, v == nil:
			v = nil
		case f.Kind == Ref:
			v = t.Reference(f.RefersTo, r.Int(f.Name))
		case f.Kind == IDs:
			v = t.references(f.RefersTo, r.IDs(f.Name))
		case f.Kind == Day, f.Kind == Moment && t.Dates != "":
			v = t.formatTime(v)
		}

		out[f.Name] = v
	}

	if d.Show != nil {
		d.Show(t, r, out)
	}

	return out
}

// Reference returns the id and name of a row, as other objects show it.
func (t *Tx) Reference(table string, id int64) any {
	if r := t.ByID(table, id); r != nil {
		return map[string]any{"id": id, "name": r.Text("name")}
	}
	return map[string]any{"id": id, "name": nil}
}

func (t *Tx) references(table string, ids []int64) []any {
	out := make([]any, 0, len(ids))
	for _, id := range ids {
		out = append(out, t.Reference(table, id))
	}
	return out
}
