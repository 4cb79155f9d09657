package jsonfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// merge returns v as JSON, with its format and with the keys of old that v's type does not define.
func merge(v any, old []byte, format int) ([]byte, error) {
	data, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}

	fresh, err := decode(data)
	if err != nil {
		return nil, err
	}

	if len(old) > 0 {
		previous, err := decode(old)
		if err != nil {
			return nil, err
		}
		copyUnknownKeys(reflect.TypeOf(v), fresh, previous)
	}

	content, ok := fresh.(map[string]any)
	if ok && !hasField(reflect.TypeOf(v), formatKey) {
		content[formatKey] = format
	}

	data, err = json.MarshalIndent(fresh, "", "  ")
	return append(data, '\n'), err
}

// decode decodes JSON without rounding numbers.
func decode(data []byte) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return v, d.Decode(&v)
}

// copyUnknownKeys copies keys from old to fresh if type t does not define them. It treats two list
// elements as the same if their first fields are equal.
func copyUnknownKeys(t reflect.Type, fresh, old any) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	switch current := fresh.(type) {
	case map[string]any:
		previous, ok := old.(map[string]any)
		if !ok || t.Kind() != reflect.Struct {
			return
		}

		for key, value := range previous {
			if f, known := fieldOf(t, key); known {
				copyUnknownKeys(f.Type, current[key], value)
			} else {
				current[key] = value
			}
		}
	case []any:
		previous, ok := old.([]any)
		if !ok {
			return
		}

		kind := t.Elem().Kind()
		if kind != reflect.Struct && kind != reflect.Pointer {
			return
		}

		for _, element := range current {
			same := func(other any) bool { return sameFirstField(t.Elem(), element, other) }
			if i := slices.IndexFunc(previous, same); i >= 0 {
				copyUnknownKeys(t.Elem(), element, previous[i])
			}
		}
	}
}

// sameFirstField reports whether two objects have the same value in the first field of t.
func sameFirstField(t reflect.Type, a, b any) bool {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	one, ok := a.(map[string]any)
	two, both := b.(map[string]any)
	if !ok || !both || t.Kind() != reflect.Struct || t.NumField() == 0 {
		return false
	}

	key := keyOf(t.Field(0))
	return one[key] != nil && reflect.DeepEqual(one[key], two[key])
}

func hasField(t reflect.Type, key string) bool {
	_, ok := fieldOf(t, key)
	return ok
}

// fieldOf returns the field for a JSON key.
func fieldOf(t reflect.Type, key string) (reflect.StructField, bool) {
	return t.FieldByNameFunc(func(name string) bool {
		f, _ := t.FieldByName(name)
		return f.IsExported() && keyOf(f) == key
	})
}

// keyOf returns the JSON key of a field.
func keyOf(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return cmp.Or(name, f.Name)
}
