package sesam

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/access"
)

// value is the decoded response of a server, which may have any type.
type value struct{ Data any }

// object is a JSON object. Any member may be missing or have an unexpected type.
type object map[string]any

func (v value) object() object {
	o, _ := v.Data.(map[string]any)
	return o
}

// text returns a string, number or boolean as text, "" if the member is missing.
func (o object) text(name string) string { return textOf(o[name]) }

func textOf(v any) string {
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
func (o object) Bool(name string, missing bool) bool {
	switch strings.ToLower(o.text(name)) {
	case "true", "1":
		return true
	case "false", "0":
		return false
	}

	return missing
}

// number returns a number, which may be given as text; 0 if it isn't one.
func (o object) number(name string) int64 {
	n, err := strconv.ParseFloat(o.text(name), 64)
	if err != nil {
		return 0
	}
	return int64(n)
}

// name returns a member that is a name, or an object with a name. Servers use both forms for
// references and for values from a fixed list.
func (o object) name(member string) string {
	if in := o.Object(member); in != nil {
		return in.text("name")
	}
	return o.text(member)
}

// names returns the sorted names in a list of names or of objects with a name.
func (o object) names(member string) []string {
	list, _ := o[member].([]any)
	names := make([]string, 0, len(list))
	for _, one := range list {
		name := textOf(one)
		if in, ok := one.(map[string]any); ok {
			name = object(in).text("name")
		}
		if name != "" {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// Object returns a member that is an object, or nil.
func (o object) Object(name string) object {
	in, _ := o[name].(map[string]any)
	return in
}

// lastChange returns when and by whom an object was last changed, as far as the server says. Some
// kinds of objects have a time in milliseconds. No member for the user's name is documented, so
// the likely ones are tried.
func (o object) lastChange() (at fsm.Time, by string) {
	ms := o.number("mtime")
	if ms > 0 && ms < math.MaxInt64/1_000_000 {
		at = fsm.Time(ms) * 1_000_000
	} else if t, err := time.Parse(time.RFC3339, o.text("mtime")); err == nil {
		at = fsm.At(t)
	}

	for _, name := range []string{"modifiedBy", "lastModifiedBy", "changedBy", "muser"} {
		if by = o.text(name); by == "" {
			by = o.Object(name).text("name")
		}
		if by != "" {
			break
		}
	}

	return at, by[:min(len(by), maxAuthor)]
}

// withDocument completes one with the object's JSON and its last change.
func (o object) withDocument(one fsm.Observed) fsm.Observed {
	one.Doc = o.documentOf()
	one.Changed, one.ChangedBy = o.lastChange()
	return one
}

// maxAuthor is the maximum length of the name in ChangedBy.
const maxAuthor = 128

// secretNames are substrings of the names of members that may hold secrets.
var secretNames = []string{"password", "secret", "privatekey", "hash", "token"}

// documentOf returns the object as JSON without possible secrets, nil if it is too large for the
// cluster's state.
func (o object) documentOf() []byte {
	data, err := json.Marshal(withoutSecrets(map[string]any(o)))
	if err != nil || len(data) > access.MaxRemoteDoc { // it was decoded from JSON, so encoding can't fail
		return nil
	}
	return data
}

// withoutSecrets removes members that may hold secrets, at every depth.
func withoutSecrets(v any) any {
	switch v := v.(type) {
	case map[string]any:
		open := make(map[string]any, len(v))
		for name, in := range v {
			if !slices.ContainsFunc(secretNames, func(s string) bool {
				return strings.Contains(strings.ToLower(name), s)
			}) {
				open[name] = withoutSecrets(in)
			}
		}

		return open
	case []any:
		open := make([]any, len(v))
		for i, in := range v {
			open[i] = withoutSecrets(in)
		}
		return open
	}

	return v
}
