package e2e

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// apiReader decodes the response to a GET request into out, or fails the test.
type apiReader func(path string, out any)

// answers contains each value of some responses under a key such as "users[ID].groups[0]".
type answers map[string]string

// listRoutes returns the routes below /v1/ that list objects without an argument. It takes them from the OpenAPI
// document, so that a new list is compared too.
func listRoutes(t *testing.T, get apiReader) (routes []string) {
	t.Helper()

	type content map[string]struct {
		Schema struct {
			Ref string `json:"$ref"`
		}
	}
	type parameter struct {
		Name     string
		Required bool
	}

	var document struct {
		Paths map[string]struct {
			Get struct {
				Parameters []parameter
				Responses  map[string]struct{ Content content }
			}
		}
		Components struct {
			Schemas map[string]struct{ Properties map[string]any }
		}
	}
	get("/openapi.json", &document)

	for route, methods := range document.Paths {
		schema := path.Base(methods.Get.Responses["200"].Content["application/json"].Schema.Ref)
		_, isList := document.Components.Schemas[schema].Properties["items"]
		if !isList || slices.ContainsFunc(methods.Get.Parameters, func(p parameter) bool { return p.Required }) {
			continue
		}

		if slices.Contains(methods.Get.Parameters, parameter{Name: "limit"}) {
			route += "?limit=1000"
		}

		routes = append(routes, strings.TrimPrefix(route, "/v1/"))
	}

	if !slices.Contains(routes, "backups?limit=1000") {
		t.Fatalf("got the lists %v, want backups among them", routes)
	}

	return routes
}

// readAnswers reads the lists, the settings, the history and the report of a month.
func readAnswers(get apiReader, lists []string, month string) answers {
	routes := []string{"settings", "history?days=60", "report?month=" + month}

	all := make(answers)
	for _, route := range append(routes, lists...) {
		var response map[string]any
		get("/v1/"+route, &response)

		name, _, _ := strings.Cut(route, "?")
		if items, isList := response["items"]; isList {
			all.add(name, items)
		} else {
			all.add(name, response)
		}
	}

	return all
}

// add adds the values in a decoded JSON value. An element of an array is named by its ID, or else by its position.
func (a answers) add(key string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for field, inner := range value {
			a.add(key+"."+field, inner)
		}
	case []any:
		for i, element := range value {
			var name any = i
			fields, ok := element.(object)
			if ok && fields["id"] != nil {
				name = fields["id"]
			}

			a.add(fmt.Sprintf("%s[%v]", key, name), element)
		}
	default:
		a[key] = fractionOfSecond.ReplaceAllString(fmt.Sprint(value), "Z")
	}
}

var (
	elementName      = regexp.MustCompile(`\[[^]]*\]`)
	fractionOfSecond = regexp.MustCompile(`\.\d+Z$`) // each entry moves the clock of a test by a millisecond
)

// compare fails the test with a message if there are [answers.differences].
func (a answers) compare(t *testing.T, message string, want answers, except []string) {
	t.Helper()

	if lines := a.differences(want, except...); len(lines) > 0 {
		t.Errorf("%s:\n%s", message, strings.Join(lines, "\n"))
	}
}

// differences lists the values in which a differs from want. It leaves out the fields that match a pattern, with all
// that they contain: "nodes.status" stands for that field of each node, and "*.index" for that field in each list.
func (a answers) differences(want answers, except ...string) (lines []string) {
	both := maps.Clone(a)
	maps.Copy(both, want)

	for _, key := range slices.Sorted(maps.Keys(both)) {
		if a[key] == want[key] {
			continue
		}

		field := elementName.ReplaceAllString(key, "")
		if !slices.ContainsFunc(except, func(pattern string) bool { return isWithin(field, pattern) }) {
			lines = append(lines, fmt.Sprintf("%s: got %q, want %q", key, a[key], want[key]))
		}
	}

	return lines
}

func isWithin(field, pattern string) bool {
	if inAnyList, ok := strings.CutPrefix(pattern, "*."); ok {
		_, field, _ = strings.Cut(field, ".")
		pattern = inAnyList
	}

	return field == pattern || strings.HasPrefix(field, pattern+".")
}
