package table

import (
	"encoding/json"
	"maps"
	"math"
	"strconv"
	"strings"

	"bcm/internal/test/sesamsim/apierror"
)

// Kind is the type of a field, which determines what clients may send. Like the real server,
// this one accepts a string for a number or boolean and returns the canonical type.
type Kind int

// The values of [Kind].
const (
	Text     Kind = iota // string
	Integer              // int64
	Boolean              // bool
	Moment               // int64, milliseconds since 1970; a string if the client requests a date format
	Day                  // like Moment, but filters compare only the day; also a string such as 2026-03-01
	Ref                  // int64, id of a row in Field.RefersTo; returned as {id, name}
	IDs                  // []int64, ids of rows in Field.RefersTo; returned as [{id, name}]
	Object               // map[string]any
	List                 // []any
	Anything             // stored as it is
)

// Row is one object. Stored rows are immutable: a change stores a new one. Values have the
// canonical types of their kinds, or are nil.
type Row map[string]any

// Text returns the value of a text field, "" if it is nil.
func (r Row) Text(name string) string {
	s, _ := r[name].(string)
	return s
}

// Int returns the value of an integer field, 0 if it is nil.
func (r Row) Int(name string) int64 {
	n, _ := r[name].(int64)
	return n
}

// Bool returns the value of a boolean field, false if it is nil.
func (r Row) Bool(name string) bool {
	b, _ := r[name].(bool)
	return b
}

// IDs returns the value of a field with a list of ids.
func (r Row) IDs(name string) []int64 {
	l, _ := r[name].([]int64)
	return l
}

// Clone returns a copy that may be changed.
func (r Row) Clone() Row { return maps.Clone(r) }

// AsInt returns a number, which may be given as a string.
func AsInt(v any) (int64, bool) {
	switch v := v.(type) {
	case int64:
		return v, true
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n, true
		}

		f, err := v.Float64()
		if err != nil || f != math.Trunc(f) || math.Abs(f) > 1<<53 {
			return 0, false
		}

		return int64(f), true
	case string:
		n, err := strconv.ParseInt(strings.TrimSpace(v), 10, 64)
		return n, err == nil
	}

	return 0, false
}

// AsBool returns a boolean, which may be given as a string or as 0 or 1.
func AsBool(v any) (bool, bool) {
	var s string
	switch v := v.(type) {
	case bool:
		return v, true
	case json.Number:
		s = v.String()
	case string:
		s = strings.ToLower(strings.TrimSpace(v))
	}

	switch s {
	case "true", "1":
		return true, true
	case "false", "0":
		return false, true
	}

	return false, false
}

// AsText returns a string, which may be given as a number or boolean.
func AsText(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case int64:
		return strconv.FormatInt(v, 10), true
	case bool:
		return strconv.FormatBool(v), true
	}

	return "", false
}

// canonical converts a value from a client or the data file to the type of the field.
// References are resolved with t.
func (f *Field) canonical(t *Tx, v any) (any, error) {
	if v == nil {
		return nil, nil
	}

	var out any
	ok := true
	switch f.Kind {
	case Text:
		return f.canonicalText(t, v)
	case Integer:
		out, ok = AsInt(v)
		if f.RefersTo != "" && t != nil && (ok || !t.Remote) {
			return f.reference(t, v)
		}
	case Moment:
		out, ok = AsInt(v)
		if !ok && t != nil {
			out, ok = t.Dates.parse(v, t.Zone)
		}
	case Day:
		out, ok = parseDay(t, v)
	case Boolean:
		out, ok = AsBool(v)
	case Ref:
		return f.reference(t, v)
	case IDs:
		return f.References(t, v)
	case Object:
		out, ok = f.asObject(v)
	case List:
		out, ok = v.([]any)
	default:
		out = v
	}

	if !ok {
		return nil, apierror.BadRequest("%s: %s has the wrong type", f.Name, Abbreviate(v))
	}

	return out, nil
}

// asObject returns the value of an [Object] field. A string stands for the member
// [Field.Shorthand]; if that is the name, a number stands for the id.
func (f *Field) asObject(v any) (map[string]any, bool) {
	switch v := v.(type) {
	case map[string]any:
		return v, true
	case string:
		return map[string]any{f.Shorthand: v}, f.Shorthand != ""
	case json.Number:
		return map[string]any{"id": v}, f.Shorthand == "name"
	}

	return nil, false
}

// Abbreviate returns a value as JSON for an error message, shortened if needed.
func Abbreviate(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return "the value"
	}
	if len(b) > 60 {
		return string(b[:60]) + "…"
	}

	return string(b)
}
