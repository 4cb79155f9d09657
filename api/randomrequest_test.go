package api_test

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
)

// randomRequests draws changes from the table of routes and the OpenAPI document, so it covers new routes, too.
type randomRequests struct {
	*rand.Rand
	env      *resttest.Env
	routes   []rest.Route
	document struct {
		Paths map[string]map[string]struct {
			RequestBody struct {
				Content map[string]struct{ Schema *schema }
			}
		}
		Components struct{ Schemas map[string]*schema }
	}
}

type schema struct {
	Ref        string `json:"$ref"`
	Type       any    // a name, or a list with "null"
	Format     string
	Enum       []any
	Required   []string
	Properties map[string]*schema
	Items      *schema
}

var (
	someNumbers   = []int{0, 1, 2, 3, 10, 100}
	someDurations = []string{"0s", "1h", "168h", "720h", "87600h"}

	// textsByField has likely values by a part of a field's name. Other fields get any of them.
	textsByField = map[string][]string{
		"zone":       {"UTC", "Europe/Helsinki", "Pacific/Auckland", "America/Los_Angeles"},
		"cron":       {"0 */6 * * *", "30 2 * * *", "0 3 * * 0", "0 4 1 * *"},
		"schedule":   {"nightly", "weekly", "other", ""},
		"name":       {"files", "mail", "nightly", "c1", "other"},
		"client":     {"c1", "other"},
		"task":       {"files", "mail"},
		"repository": {"c1", "other"},
		"node":       {"backup-1", "storage-1", "storage-2"},
		"storage":    {"storage-1", "storage-2"},
		"path":       {"/srv/data", "/srv/other"},
		"pass":       {"correct horse battery staple"},
		"every":      someDurations,
		"keep":       someDurations,
	}
)

func newRandomRequests(t *testing.T, env *resttest.Env, seed uint64) *randomRequests {
	t.Helper()

	r := &randomRequests{Rand: rand.New(rand.NewPCG(seed, 0)), env: env}
	for _, route := range env.API.Routes {
		if route.ID == "openapi" {
			if err := json.Unmarshal(env.Ask(t, "GET", route.Path, "").Body.Bytes(), &r.document); err != nil {
				t.Fatal(err)
			}
		}

		isSlow := strings.Contains(strings.ToLower(route.ID), "login") // it hashes passwords
		if route.Method != http.MethodGet && !route.Stream && exceptions[route.ID] == "" && !isSlow {
			r.routes = append(r.routes, route)
		}
		if route.Method == http.MethodPatch || route.ID == "applyConfig" { // they have the most ways to be used
			r.routes = append(r.routes, route, route, route)
		}
	}

	return r
}

func oneOf[T any](r *randomRequests, values []T) (value T) {
	if len(values) > 0 {
		value = values[r.IntN(len(values))]
	}
	return value
}

func (r *randomRequests) next(t *testing.T) goldenRequest {
	t.Helper()

	route := oneOf(r, r.routes)
	q := goldenRequest{id: route.ID, method: route.Method, path: r.pathOf(route)}
	content := r.document.Paths[route.Path][strings.ToLower(route.Method)].RequestBody.Content

	switch body := content["application/json"].Schema; {
	case route.ID == "applyConfig":
		q.body = resttest.JSONOf(t, map[string]any{"yaml": r.editedFile(t), "prune": r.IntN(2) == 0})
	case r.IntN(8) == 0:
		q.body = oneOf(r, examplesOf(route)).body
	case body != nil:
		q.body = resttest.JSONOf(t, r.value("", body))
	}

	return q
}

func (r *randomRequests) pathOf(route rest.Route) string {
	v := r.env.Current()
	filled := pathParameter.ReplaceAllStringFunc(route.Path, func(parameter string) string {
		ids, ok := map[string][]string{
			"{approval}":   idsIn(v.Approvals),
			"{backup}":     idsIn(v.Backups),
			"{client}":     idsIn(v.Clients),
			"{job}":        idsIn(v.Jobs),
			"{node}":       idsIn(v.Nodes),
			"{repository}": idsIn(v.Repositories),
			"{schedule}":   idsIn(v.Schedules),
			"{task}":       idsIn(v.Tasks),
		}[parameter]
		if !ok || len(ids) == 0 {
			return "other"
		}

		return oneOf(r, ids)
	})

	var query []string
	for _, p := range route.Params {
		if p.Kind == "boolean" && r.IntN(2) == 0 {
			query = append(query, p.Name+"=true")
		}
	}

	return filled + "?" + strings.Join(query, "&")
}

func (r *randomRequests) value(field string, s *schema) any {
	if s.Ref != "" {
		s = r.document.Components.Schemas[path.Base(s.Ref)]
	}

	kind := s.Type
	if kinds, isNullable := kind.([]any); isNullable {
		kind = kinds[0]
	}

	switch {
	case len(s.Enum) > 0:
		return oneOf(r, s.Enum)
	case s.Format == "date-time":
		return r.env.Clock().AddDate(oneOf(r, someNumbers), 0, 1)
	case kind == "boolean":
		return r.IntN(2) == 0
	case kind == "integer" || kind == "number":
		return oneOf(r, someNumbers)
	case kind == "array":
		return []any{r.value(field, s.Items)}
	case kind == "string":
		return r.text(field)
	}

	object, names := map[string]any{}, slices.Sorted(maps.Keys(s.Properties))
	for _, name := range append([]string{oneOf(r, names), oneOf(r, names)}[:1+r.IntN(2)], s.Required...) {
		if name != "" {
			object[name] = r.value(name, s.Properties[name])
		}
	}

	return object
}

func (r *randomRequests) text(field string) string {
	parts := slices.Sorted(maps.Keys(textsByField))
	for _, part := range parts {
		if strings.Contains(field, part) {
			return oneOf(r, textsByField[part])
		}
	}

	return oneOf(r, textsByField[oneOf(r, parts)])
}

var lineWithValue = regexp.MustCompile(`^(\s*(?:- )?(\w+): )(.+)$`)

// editedFile exports the grid, and then changes or drops a few lines.
func (r *randomRequests) editedFile(t *testing.T) string {
	t.Helper()

	lines := strings.Split(r.env.Ask(t, "GET", "/v1/config", "").Body.String(), "\n")
	for range 1 + r.IntN(2) {
		at := r.IntN(len(lines))
		switch m := lineWithValue.FindStringSubmatch(lines[at]); {
		case m == nil || r.IntN(4) == 0:
			lines[at] = ""
		case m[3] == "true" || m[3] == "false":
			lines[at] = m[1] + resttest.JSONOf(t, m[3] == "false")
		case strings.Trim(m[3], "0123456789") == "":
			lines[at] = m[1] + resttest.JSONOf(t, oneOf(r, someNumbers))
		default:
			lines[at] = m[1] + resttest.JSONOf(t, r.text(m[2]))
		}
	}

	return strings.Join(lines, "\n")
}
