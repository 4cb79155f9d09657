package configapi

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/spec"
	"bcm/fsm/table"
	"bcm/internal/duration"

	"go.yaml.in/yaml/v3"
)

// object has the fields of an object, with the types that JSON decodes to.
type object map[string]any

func (o object) text(field string) string {
	text, _ := o[field].(string)
	return text
}

func (o object) texts(field string) (all []string) {
	items, _ := o[field].([]any)
	for _, item := range items {
		all = append(all, fmt.Sprint(item))
	}

	return all
}

func (o object) name() string { return o.text("name") }

// asObject returns a value as an object, nil if it is none.
func asObject(value any) object {
	if o, ok := value.(object); ok {
		return o
	}

	o, _ := value.(map[string]any)
	return o
}

// form describes a field: a value with its default, or a structure of further fields.
type form struct {
	name   string
	usual  any // the default of a value
	sample any // the same, with the type of its description
	fields []*form
}

// formOf returns the form of a description, whose values are the defaults. It leaves out the secrets.
func formOf(name string, described any) *form {
	f := &form{name: name, sample: described}
	switch value := described.(type) {
	case spec.Whole:
		return formOf(name, value.Fields)
	case spec.Fields:
		for _, field := range value {
			if _, isSecret := field.Value.(spec.Secret); !isSecret {
				f.fields = append(f.fields, formOf(field.Name, field.Value))
			}
		}
	case time.Duration, table.Time:
		f.usual = spec.Text(value)
	case []string, []calendar.Rule, []fsm.Bandwidth:
		f.usual = []any{}
	case map[string]string:
		f.usual = map[string]any{}
	default:
		f.usual, _ = asJSON(value) // a text, a number or a bool
	}

	return f
}

// without removes a field.
func (f *form) without(name string) *form {
	f.fields = slices.DeleteFunc(f.fields, func(field *form) bool { return field.name == name })
	return f
}

func asJSON(value any) (out any, err error) {
	data, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(data, &out)
	}

	return out, err
}

// fill returns the fields of the form. Those that a value lacks come from base, or else are the defaults.
func (f *form) fill(value, base any) any {
	switch {
	case f.fields == nil && value != nil:
		return f.normalise(value)
	case f.fields == nil && base != nil:
		return f.normalise(base)
	case f.fields == nil:
		return f.usual
	}

	out := object{}
	for _, field := range f.fields {
		out[field.name] = field.fill(asObject(value)[field.name], asObject(base)[field.name])
	}

	return out
}

// normalise writes equal durations alike: 7d becomes 168h.
func (f *form) normalise(value any) any {
	text, ok := value.(string)
	_, isDuration := f.sample.(time.Duration)
	if !ok || !isDuration {
		return value
	}

	d, err := duration.Parse(text)
	if err != nil {
		return value // the route says what is wrong
	}

	return spec.ShortDuration(d)
}

// encode returns the YAML of a filled value. Unless all is set, it leaves out the defaults, and is nil if
// nothing else is left.
func (f *form) encode(value any, all bool) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for _, field := range f.fields {
		if encoded := field.encode(asObject(value)[field.name], all); encoded != nil {
			n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field.name}, encoded)
		}
	}

	if f.fields == nil && (all || !reflect.DeepEqual(value, f.usual)) {
		_ = n.Encode(withWholeNumbers(value)) // it came from JSON
		return n
	}
	if len(n.Content) == 0 {
		return nil
	}

	return n
}

// withWholeNumbers keeps YAML from writing a million as 1e+06.
func withWholeNumbers(value any) any {
	switch value := value.(type) {
	case float64:
		return int64(value)
	case []any:
		out := make([]any, len(value))
		for i := range value {
			out[i] = withWholeNumbers(value[i])
		}
		return out
	case map[string]any:
		out := map[string]any{}
		for key := range value {
			out[key] = withWholeNumbers(value[key])
		}
		return out
	}

	return value
}

// compare returns the values that differ between two filled values. path names the field that has them.
func (f *form) compare(path string, before, after any) (changes []rest.FieldChange) {
	if f.fields == nil && !reflect.DeepEqual(before, after) {
		return []rest.FieldChange{{Field: path, Old: f.text(before), New: f.text(after)}}
	}

	for _, field := range f.fields {
		below := strings.TrimPrefix(path+"."+field.name, ".")
		changes = append(changes, field.compare(below, asObject(before)[field.name], asObject(after)[field.name])...)
	}

	return changes
}

// text writes a value as the audit trail does.
func (f *form) text(value any) string {
	typed := reflect.New(reflect.TypeOf(f.sample))
	data, _ := json.Marshal(value) // it came from JSON
	if json.Unmarshal(data, typed.Interface()) != nil {
		return fmt.Sprint(value) // such as a duration, which is a text already
	}

	return spec.Text(typed.Elem().Interface())
}
