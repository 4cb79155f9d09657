package sesamdoc

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// Object is a JSON object. Any member may be missing or have an unexpected type.
type Object map[string]any

// Parse returns the object of a stored document, or nil if there is none.
func Parse(doc []byte) (o Object) {
	_ = json.Unmarshal(doc, &o) // only an empty document is invalid
	return o
}

// Encode returns the object's document, with its members in the order of their names.
func (o Object) Encode() []byte {
	doc, _ := json.Marshal(o) // it has only the types of JSON
	return doc
}

// Text returns a string, number or boolean as text, "" if the member is missing.
func (o Object) Text(name string) string { return TextOf(o[name]) }

// TextOf returns a decoded string, number or boolean as text, and "" for anything else.
func TextOf(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case bool:
		return strconv.FormatBool(v)
	}

	return ""
}

// Bool returns a boolean, which may be given as text or number. If the member is missing, it
// returns the parameter missing.
func (o Object) Bool(name string, missing bool) bool {
	switch strings.ToLower(o.Text(name)) {
	case "true", "1":
		return true
	case "false", "0":
		return false
	}

	return missing
}

// Number returns a number, which may be given as text; 0 if it isn't one.
func (o Object) Number(name string) int64 {
	if n, ok := o[name].(float64); ok {
		return int64(n)
	}

	n, err := strconv.ParseFloat(o.Text(name), 64)
	if err != nil {
		return 0
	}
	return int64(n)
}

// Name returns a member that is a name, or an object with a name. Servers use both forms for
// references and for values from a fixed list.
func (o Object) Name(member string) string {
	if in := o.Object(member); in != nil {
		return in.Text("name")
	}
	return o.Text(member)
}

// Names returns the sorted names in a list of names or of objects with a name.
func (o Object) Names(member string) []string {
	list, _ := o[member].([]any)
	names := make([]string, 0, len(list))
	for _, one := range list {
		name := TextOf(one)
		if in, ok := one.(map[string]any); ok {
			name = Object(in).Text("name")
		}
		if name != "" {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// Object returns a member that is an object, or nil.
func (o Object) Object(name string) Object {
	in, _ := o[name].(map[string]any)
	return in
}

// ID returns the id of a related object, which a server may embed or give as a number.
func (o Object) ID(member string) string {
	if _, isNumber := o[member].(float64); isNumber {
		return o.Text(member)
	}
	return o.Object(member).Text("id")
}

// Level returns the first letter of the level of a result or an event, such as F for FULL, or "".
func (o Object) Level() string {
	level := cmp.Or(o.Object("fdiType").Text("value"), o.Object("fdiType").Text("cfdi"), o.Text("fdiType"),
		o.Text("backupLevel"))
	return strings.ToUpper(level[:min(len(level), 1)])
}

// MayNameTask reports whether the object of an event can be a task. An event without the flag may name either kind.
func (o Object) MayNameTask() bool { return !o.Bool("grpFlag", false) }

// MayNameGroup reports whether the object of an event can be a task group.
func (o Object) MayNameGroup() bool { return o.Bool("grpFlag", true) }
