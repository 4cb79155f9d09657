package sesam

import (
	"encoding/json"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// lastChange returns when and by whom an object was last changed, as far as the server says. Some
// kinds of objects have a time in milliseconds. No member for the user's name is documented, so
// the likely ones are tried.
func lastChange(o rest.Object) (at table.Time, by string) {
	for _, name := range []string{"modifiedBy", "lastModifiedBy", "changedBy", "muser"} {
		if by = o.Text(name); by == "" {
			by = o.Object(name).Text("name")
		}
		if by != "" {
			break
		}
	}

	return timeOf(o, "mtime"), by[:min(len(by), maxAuthorLength)]
}

// withDocument returns observed with the object's JSON and its last change.
func withDocument(o rest.Object, observed fsm.Observed) fsm.Observed {
	observed.Doc, observed.Redacted = documentOf(o), hasSecrets(map[string]any(o), isSet)
	observed.Changed, observed.ChangedBy = lastChange(o)
	return observed
}

// maxAuthorLength is the maximum length of the name in ChangedBy.
const maxAuthorLength = 128

// secretNames are substrings of the names of members that may hold secrets.
var secretNames = []string{"password", "secret", "privatekey", "hash", "token"}

// documentOf returns the object as JSON without possible secrets, nil if it is too large for the
// cluster's state.
func documentOf(o rest.Object) []byte {
	data, err := json.Marshal(withoutSecrets(map[string]any(o)))
	if err != nil || len(data) > fsm.MaxRemoteDoc { // it was decoded from JSON, so encoding can't fail
		return nil
	}
	return data
}

// withoutSecrets removes members that may hold secrets, at every depth.
func withoutSecrets(v any) any {
	if !hasSecrets(v, func(any) bool { return true }) { // few objects need a copy
		return v
	}

	switch v := v.(type) {
	case map[string]any:
		cleaned := make(map[string]any, len(v))
		for name, in := range v {
			if !mayHoldSecret(name) {
				cleaned[name] = withoutSecrets(in)
			}
		}

		return cleaned
	case []any:
		cleaned := make([]any, len(v))
		for i, in := range v {
			cleaned[i] = withoutSecrets(in)
		}
		return cleaned
	}

	return v
}

func isSet(v any) bool { return v != nil && v != "" && v != false }

// hasSecrets reports whether a member at any depth may hold a secret, and has a value that counts.
func hasSecrets(v any, counts func(any) bool) bool {
	members, _ := v.(map[string]any)
	for name, in := range members {
		if mayHoldSecret(name) && counts(in) || hasSecrets(in, counts) {
			return true
		}
	}

	items, _ := v.([]any)
	return slices.ContainsFunc(items, func(item any) bool { return hasSecrets(item, counts) })
}

// mayHoldSecret reports whether the name of a member suggests a secret.
func mayHoldSecret(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(secretNames, func(part string) bool { return strings.Contains(name, part) })
}
