package contract

import (
	_ "embed"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
)

//go:embed calls.csv
var callsCSV string

// Prefix precedes the relative paths of the table.
const Prefix = "/sep/api/v2/"

// Call is a row of the table. calls.csv describes the columns.
type Call struct {
	Method, Path string
	Body         string

	Required, Proven, Guessed []string
	Returns                   []string
	Source                    string
}

// Calls returns the table.
var Calls = sync.OnceValue(func() (all []Call) {
	reader := csv.NewReader(strings.NewReader(callsCSV))
	reader.Comma, reader.Comment = '|', '#'

	rows, err := reader.ReadAll()
	if err != nil {
		panic(err)
	}

	for _, cells := range rows {
		method, where, _ := strings.Cut(strings.TrimSpace(cells[0]), " ")
		if !path.IsAbs(where) {
			where = Prefix + where
		}

		all = append(all, Call{
			Method:   method,
			Path:     path.Clean(where),
			Body:     strings.TrimSpace(cells[1]),
			Required: strings.Fields(cells[2]),
			Proven:   strings.Fields(cells[3]),
			Guessed:  strings.Fields(cells[4]),
			Returns:  strings.Fields(cells[5]),
			Source:   strings.TrimSpace(cells[6]),
		})
	}

	return all
})

func find(method, escapedPath string) (Call, bool) {
	escapedPath = path.Clean(escapedPath)
	for _, c := range Calls() {
		matches, _ := path.Match(c.Path, escapedPath)
		if matches && c.Method == method { // the patterns are valid
			return c, true
		}
	}

	return Call{}, false
}

// CheckForm returns an error if a call of the table has another form, or lacks a required member.
func CheckForm(method, escapedPath string, body []byte) error {
	c, isListed := find(method, escapedPath)
	if !isListed {
		return nil
	}

	_, err := c.membersOf(body)
	return err
}

// CheckRequest is like [CheckForm], but also refuses the calls and members that the table doesn't have. It is for the
// requests of bcm, whose bodies can be read again.
func CheckRequest(r *http.Request) error {
	c, isListed := find(r.Method, r.URL.EscapedPath())
	if !isListed {
		return fmt.Errorf("%s %s is not in the table of calls", r.Method, r.URL.Path)
	}
	if r.GetBody == nil {
		return nil
	}

	reader, err := r.GetBody()
	if err != nil {
		return err
	}

	body, err := io.ReadAll(reader)
	if err != nil {
		return err
	}

	members, err := c.membersOf(body)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if !slices.Contains(slices.Concat(c.Required, c.Proven, c.Guessed), name) {
			return fmt.Errorf("%s: the member %s is not in the table of calls", c.Path, name)
		}
	}

	return err
}

type object = map[string]any

// membersOf returns the members of the object in a body, or nil if the call takes none.
func (c Call) membersOf(body []byte) (object, error) {
	members, hasForm := c.unwrap(body)
	if !hasForm {
		return nil, fmt.Errorf("%s: the body must have the form %s", c.Path, examples[c.Body])
	}

	for _, name := range c.Required {
		if _, has := members[name]; !has {
			return nil, fmt.Errorf("%s: %s is required", c.Path, name)
		}
	}

	return members, nil
}

var examples = map[string]string{
	"object":     "{…}",
	"backupTask": `{"backupTask": {…}}`,
	"list":       "[{…}]",
	"nested":     "[[…]]",
	"key":        `1 or "name"`,
}

func (c Call) unwrap(body []byte) (members object, hasForm bool) {
	decodes := func(into any) bool { return json.Unmarshal(body, into) == nil }

	switch c.Body {
	case "object":
		hasForm = decodes(&members)
		return members, hasForm
	case "backupTask":
		var wrapped map[string]object
		hasForm = decodes(&wrapped) && len(wrapped) == 1 && wrapped[c.Body] != nil
		return wrapped[c.Body], hasForm
	case "list":
		var list []object
		if !decodes(&list) || len(list) != 1 {
			return nil, false
		}
		return list[0], true
	case "nested":
		var lists [][]any
		return nil, decodes(&lists) && len(lists) == 1
	case "key": // the public client sends some names without quotes, which is no JSON
		return nil, !decodes(new(object)) && !decodes(new([]any))
	}

	return nil, true
}
