package configapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// object has the fields of an object, with the types that JSON decodes to.
type object map[string]any

func (o object) text(field string) string {
	text, _ := o[field].(string)
	return text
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
	fields []*form
}

func mustParseForm(text string) *form {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		panic(err)
	}
	return formOf("", document.Content[0])
}

func formOf(name string, n *yaml.Node) *form {
	f := &form{name: name}
	if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
		f.usual, _ = decodeAny(n) // the forms are constants
		return f
	}

	for pair := range slices.Chunk(n.Content, 2) {
		f.fields = append(f.fields, formOf(pair[0].Value, pair[1]))
	}

	return f
}

// decodeAny returns a value with the types of JSON.
func decodeAny(n *yaml.Node) (value any, err error) {
	if err := n.Decode(&value); err != nil {
		return nil, err
	}
	return asJSON(value)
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

var durationFields = []string{
	"max_runtime", "max_age", "command_timeout", "pause", "window", "jitter",
	"prune_every", "verify_every", "drill_every", "scrub_every", "keep",
}

// normalise writes equal durations alike, and as the API takes them: 7d becomes 168h.
func (f *form) normalise(value any) any {
	text, ok := value.(string)
	if !ok || !slices.Contains(durationFields, f.name) {
		return value
	}

	d, err := time.ParseDuration(text)
	if days, ok := strings.CutSuffix(text, "d"); ok {
		var n uint64
		n, err = strconv.ParseUint(days, 10, 16)
		d = time.Duration(n) * 24 * time.Hour
	}

	if err != nil {
		return value // the route says what is wrong
	}

	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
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
func (f *form) compare(path string, before, after any) (changes []FieldChange) {
	if f.fields == nil && !reflect.DeepEqual(before, after) {
		return []FieldChange{{Field: path, Old: inOneLine(before), New: inOneLine(after)}}
	}

	for _, field := range f.fields {
		below := strings.TrimPrefix(path+"."+field.name, ".")
		changes = append(changes, field.compare(below, asObject(before)[field.name], asObject(after)[field.name])...)
	}

	return changes
}

// inOneLine writes a value for people; "" stands for none.
func inOneLine(value any) string {
	var parts []string
	switch value := withWholeNumbers(value).(type) {
	case []any:
		for _, item := range value {
			parts = append(parts, inOneLine(item))
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			parts = append(parts, key+"="+inOneLine(value[key]))
		}
	default:
		return fmt.Sprint(value)
	}

	return strings.Join(parts, ", ")
}
