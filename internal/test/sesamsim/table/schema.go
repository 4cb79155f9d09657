package table

import (
	"unicode/utf8"

	"bcm/internal/test/sesamsim/apierror"
)

// OnRemove defines what happens to a row when the row that one of its fields refers to is
// removed.
type OnRemove int

// The values of [OnRemove].
const (
	Refuse  OnRemove = iota // the referenced row can't be removed
	Unset                   // the field becomes null
	Cascade                 // this row is removed as well
)

// Field describes a member of the objects in a table.
type Field struct {
	Name       string
	Aliases    []string // other names in bodies and filters
	Kind       Kind
	Required   bool   // at creation
	MaxLength  int    // maximum length in characters; 0: no limit
	Default    any    // default at creation
	Shorthand  string // a string and an object with this member stand for each other
	RefersTo   string // table that the value refers to
	OnRemove   OnRemove
	ReadOnly   bool // set by the server; values of clients are ignored
	CreateOnly bool // can be set only at creation
	Hidden     bool // never in responses
	Optional   bool // in responses only if it is set
	Secret     bool // null in responses
}

// Schema describes a table. All rows have an id and an mtime in addition to their fields.
type Schema struct {
	Name           string // of the table; also the path under /sep/api/v2
	Key            string // id, name or savesetId
	Label          string // another field by which Update finds the row; by default the name if that is the key
	Fields         []Field
	Unique         []string // fields whose combined values must be unique
	ACLOrigin      string   // in access lists; empty if they don't apply
	IgnoredFilters []string // filters that Find ignores

	Wrappers        []string // further members in which clients wrap an object; see [Schema.Unwrap]
	OrderByCreation bool     // rows are listed in the order of their creation instead of by key

	// Check completes and validates a row before it is stored; before is nil at creation.
	Check func(t *Tx, before, r Row) error
	// CheckPredefined validates a change of a predefined row; after is nil for a removal.
	CheckPredefined func(before, after Row) error
	// AfterCreate and AfterRemove update other tables after a creation or removal.
	AfterCreate func(t *Tx, r Row) error
	AfterRemove func(t *Tx, r Row) error
	// Show adds derived members to the response.
	Show func(t *Tx, r Row, out map[string]any)
	// Match handles filters that aren't fields. known is false for other filters.
	Match func(t *Tx, r Row, name string, want any) (known, ok bool, err error)
}

// addCommonFields adds the fields that all rows have.
func (d *Schema) addCommonFields() {
	head := []Field{{
		Name:     "id",
		Kind:     Integer,
		ReadOnly: d.Key != "id",
	}}

	if d.Label == "" && d.Key == "name" {
		d.Label = "name"
	}

	d.Fields = append(append(head, d.Fields...), Field{
		Name:     "mtime",
		Kind:     Moment,
		ReadOnly: true,
	})
	if d.Key != "id" {
		d.Unique = append(d.Unique, d.Key)
	}
}

// checkConstraints checks lengths, required values, references and uniqueness.
func (d *Schema) checkConstraints(t *Tx, before, r Row) error {
	for i := range d.Fields {
		f := &d.Fields[i]
		v := r[f.Name]
		empty := v == nil || v == ""
		if f.Required && empty {
			return apierror.BadRequest("%s: %s is required", d.Name, f.Name)
		}

		s, ok := v.(string)
		if ok && f.MaxLength > 0 && utf8.RuneCountInString(s) > f.MaxLength {
			return apierror.BadRequest("%s: %s is longer than %d characters", d.Name, f.Name, f.MaxLength)
		}

		alreadyResolved := f.Kind == Ref || f.Kind == IDs
		if f.RefersTo == "" || v == nil || alreadyResolved {
			continue
		}
		if before != nil && before[f.Name] == v {
			continue
		}
		if t.lookup(f.RefersTo, v) == nil {
			return apierror.NotFound(f.RefersTo, v)
		}
	}

	if len(d.Unique) > 0 && t.isDuplicate(d, r) {
		return apierror.Duplicate(d.Name, r[d.Unique[0]])
	}

	return nil
}

// Create stores a new row from a request's body.
func (t *Tx) Create(d *Schema, body map[string]any) (Row, error) {
	if err := d.checkExact(t, body); err != nil {
		return nil, err
	}

	in, err := d.readBody(t, nil, d.Unwrap(body))
	if err != nil {
		return nil, err
	}

	r := Row{}
	for i := range d.Fields {
		r[d.Fields[i].Name] = d.Fields[i].Default
	}

	for k, v := range in {
		if v != nil {
			r[k] = v
		}
	}

	if id, ok := r["id"].(int64); ok {
		if id < 0 {
			return nil, apierror.BadRequest("%s: an id must not be negative", d.Name)
		}
		if t.ByID(d.Name, id) != nil {
			return nil, apierror.Duplicate(d.Name, id)
		}
	} else {
		r["id"] = t.NextID(d.Name)
	}

	if err := t.Store(d, nil, r); err != nil {
		return nil, err
	}

	if d.AfterCreate != nil {
		if err := d.AfterCreate(t, r); err != nil {
			return nil, err
		}
	}

	return t.Get(d.Name, keyOf(d, r)), nil
}

// Update changes the row identified by a request's body. Missing members stay.
func (t *Tx) Update(d *Schema, body map[string]any) (Row, error) {
	if err := d.checkExact(t, body); err != nil {
		return nil, err
	}

	body = d.Unwrap(body)
	before, err := t.Identify(d, body)
	if err != nil {
		return nil, err
	}

	in, err := d.readBody(t, before, body)
	if err != nil {
		return nil, err
	}

	r := before.Clone()
	for k, v := range in {
		f := d.field(k)
		immutable := k == d.Key || k == "id" || f.CreateOnly
		clearsRequired := v == nil && f.Required
		if immutable || clearsRequired {
			continue
		}

		r[k] = v
	}

	if d.CheckPredefined != nil {
		if err := d.CheckPredefined(before, r); err != nil {
			return nil, err
		}
	}

	if err := t.Store(d, before, r); err != nil {
		return nil, err
	}

	return t.Get(d.Name, keyOf(d, r)), nil
}

// Identify returns the row that a body identifies by its key, or else by its label or its id.
func (t *Tx) Identify(d *Schema, body map[string]any) (Row, error) {
	for _, name := range []string{d.Key, d.Label, "id"} {
		v := d.Member(body, name)
		if v == nil {
			continue
		}

		f := d.field(name)
		key, err := f.canonical(t, v)
		if err != nil {
			return nil, err
		}

		var r Row
		if id, isID := key.(int64); isID {
			r = t.ByID(d.Name, id)
		} else if r, err = t.byName(d.Name, key.(string)); err != nil {
			return nil, err
		}

		if r == nil {
			return nil, apierror.NotFound(d.Name, key)
		}

		return r, nil
	}

	return nil, apierror.BadRequest("%s: %s is required", d.Name, d.Key)
}

// Store validates and stores a row; before is nil for a new one.
func (t *Tx) Store(d *Schema, before, r Row) error {
	if err := d.checkConstraints(t, before, r); err != nil {
		return err
	}

	if d.Check != nil {
		if err := d.Check(t, before, r); err != nil {
			return err
		}
	}

	r["mtime"] = t.Now.UnixMilli()
	t.Put(d, r)
	return nil
}

// Remove deletes a row and updates the rows that refer to it.
func (t *Tx) Remove(d *Schema, r Row) error {
	if d.CheckPredefined != nil {
		if err := d.CheckPredefined(r, nil); err != nil {
			return err
		}
	}

	t.Drop(d, r)
	if err := t.DropReferences(d, r); err != nil {
		return err
	}
	if d.AfterRemove != nil {
		return d.AfterRemove(t, r)
	}

	return nil
}

// DropReferences updates the rows that refer to a removed row.
func (t *Tx) DropReferences(d *Schema, r Row) error {
	for _, other := range t.db.schemas {
		for i := range other.Fields {
			f := &other.Fields[i]
			if f.RefersTo != d.Name {
				continue
			}

			for _, o := range t.All(other.Name) {
				// An earlier step of this loop may have removed or changed it.
				o = t.Get(other.Name, keyOf(other, o))
				if o == nil || !f.pointsTo(d, o[f.Name], r) {
					continue
				}
				if err := t.dropReference(other, f, o, d, r); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

// pointsTo reports whether the value v of the field refers to the row r of table d.
func (f *Field) pointsTo(d *Schema, v any, r Row) bool {
	switch v := v.(type) {
	case int64:
		return v == r.Int("id")
	case string:
		return v == r.Text(d.Label)
	case []int64:
		for _, id := range v {
			if id == r.Int("id") {
				return true
			}
		}
	}

	return false
}

// dropReference removes the reference of the row o to the removed row r.
func (t *Tx) dropReference(other *Schema, f *Field, o Row, d *Schema, r Row) error {
	if f.Kind == IDs {
		c := o.Clone()
		left := []int64{}
		for _, id := range o.IDs(f.Name) {
			if id != r.Int("id") {
				left = append(left, id)
			}
		}

		c[f.Name] = left
		t.Put(other, c)
		return nil
	}

	switch f.OnRemove {
	case Unset:
		c := o.Clone()
		c[f.Name] = nil
		t.Put(other, c)
		return nil
	case Cascade:
		return t.Remove(other, o)
	}

	return apierror.InUse(d.Name, r[d.Key], other.Name+" "+keyOf(other, o))
}
