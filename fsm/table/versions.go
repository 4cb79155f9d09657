package table

import (
	"reflect"
	"strconv"
)

// Versions knows which types have fields or values that a later version of the stored formats
// introduced. Such fields have the tag `since:"3"`. The type of such values has the method Since,
// which returns the version of a value.
type Versions map[reflect.Type]bool

// Add looks at a type and at those of its fields, and reports whether any has a version. Maps
// are left out, because their values cannot be changed in place.
func (v Versions) Add(t reflect.Type) bool {
	if has, known := v[t]; known {
		return has
	}

	v[t] = t.Implements(reflect.TypeFor[versioned]())
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		v[t] = v.Add(t.Elem()) || v[t]
	case reflect.Struct:
		for i := range t.NumField() {
			f := t.Field(i)
			has := f.IsExported() && (v.Add(f.Type) || Since(f) > 0)
			v[t] = v[t] || has
		}
	}

	return v[t]
}

// versioned is a value that has a version.
type versioned interface{ Since() int }

// Since returns the version in the tag of a field, 0 when there is none.
func Since(f reflect.StructField) int {
	since, err := strconv.Atoi(f.Tag.Get("since"))
	if err != nil {
		return 0
	}
	return since
}

// Newest returns the highest version of the non-zero fields and the values in a value whose type
// was added.
func (v Versions) Newest(value any) (version int) {
	v.visit(reflect.ValueOf(value), func(_ reflect.Value, since int) { version = max(version, since) })
	return version
}

// ClearNewer clears the fields and the values that are newer than a version. The value must be a
// pointer.
func (v Versions) ClearNewer(value any, version int) {
	v.visit(reflect.ValueOf(value), func(field reflect.Value, since int) {
		if since > version {
			field.SetZero()
		}
	})
}

// visit calls fn for the non-zero fields and the values that have a version. It only looks into
// types that were added for them.
func (v Versions) visit(value reflect.Value, fn func(field reflect.Value, since int)) {
	if !v[value.Type()] {
		return
	}

	if value.CanInterface() && value.Kind() != reflect.Pointer {
		d, ok := value.Interface().(versioned)
		if ok && d.Since() > 0 {
			fn(value, d.Since())
		}
	}

	switch value.Kind() {
	case reflect.Pointer:
		if !value.IsNil() {
			v.visit(value.Elem(), fn)
		}
	case reflect.Slice, reflect.Array:
		for i := range value.Len() {
			v.visit(value.Index(i), fn)
		}
	case reflect.Struct:
		for i := range value.NumField() {
			field := value.Field(i)
			since := Since(value.Type().Field(i))
			if since > 0 && !field.IsZero() {
				fn(field, since)
			}

			v.visit(field, fn)
		}
	}
}
