package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bcm/api"
	"bcm/api/resttest"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/cli/clitest"
	"bcm/internal/spreadsheet"
	"bcm/testdata/released"
)

var scriptsFile = flag.String("scripts", "", "write the exit codes and CSV columns of this version to a file")

// Commands keep their exit codes, and CSV its columns in their order.
func TestReleasedScriptsKeepWorking(t *testing.T) {
	t.Parallel()

	doc, err := api.Document()
	bcmtest.Check(t, err)
	var d apiDocument
	bcmtest.Check(t, json.Unmarshal(doc, &d))

	var results strings.Builder
	for line := range strings.Lines(released.Scripts(t)) {
		fields := strings.Split(line, " | ")
		args, w := strings.Fields(fields[0]), clitest.New(t)
		w.Handler = d.answering(fields[1])
		if args[0] == "report" { // the manager writes this table
			env, _ := resttest.WithNotifications(t)
			w.Handler, w.Env["BCM_TOKEN"] = env.API.Handler(), env.Token
		}

		got, titles := w.Run(args...), ""
		if slices.Contains(args, "--csv") {
			table, marked := strings.CutPrefix(got.Out, spreadsheet.ByteOrderMark)
			titles, _, _ = strings.Cut(" "+table, "\n")
			requested := w.Run(append(args, "--bom")...).Out
			if marked != (args[0] == "report") || requested != spreadsheet.ByteOrderMark+table {
				t.Errorf("%s: want one byte-order mark in the report and with --bom, and otherwise none", args)
			}
		}

		result := fmt.Sprintf("%s | %s | %d |%s", fields[0], fields[1], got.Code, titles)
		fmt.Fprintln(&results, result)
		if !strings.HasPrefix(result+",", strings.TrimSpace(line)+",") {
			t.Errorf("\ngot  %s\nwant %s%s", result, line, got.Err)
		}
	}

	if *scriptsFile != "" {
		bcmtest.WriteFile(t, *scriptsFile, results.String())
	}
}

// answering returns a manager that answers with a status, if answer is a number. Otherwise its answers have
// every field of the document, and each text is answer.
func (d *apiDocument) answering(answer string) http.HandlerFunc {
	codes := map[int]string{401: "unauthorized", 403: "denied", 404: "not_found", 409: "conflict", 422: "invalid"}
	matches := func(pattern, part string) bool { return pattern == part || strings.HasPrefix(pattern, "{") }

	return func(w http.ResponseWriter, r *http.Request) {
		if status, err := strconv.Atoi(answer); err == nil {
			w.Header().Set("Content-Type", "application/problem+json")
			w.Header().Set("Bcm-Approval", "a1") // counts only with 202
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"code":%q,"detail":"refused"}`, codes[status])

			return
		}

		for _, path := range slices.Sorted(maps.Keys(d.Paths)) { // fixed names sort before parameters
			op, ok := d.Paths[path][strings.ToLower(r.Method)]
			if ok && slices.EqualFunc(strings.Split(path, "/"), strings.Split(r.URL.Path, "/"), matches) {
				success := op.Responses[slices.Sorted(maps.Keys(op.Responses))[0]]
				w.Header().Set("Content-Type", "application/json")
				_ = json.NewEncoder(w).Encode(d.sample(success.Content["application/json"].Schema, answer))

				return
			}
		}
	}
}

// sample returns a value of a schema. Lists have one item and no next page, and maps have the key "*".
func (d *apiDocument) sample(s apiSchema, text string) any {
	s = d.resolve(s)
	is := func(name string) bool { return strings.Contains(fmt.Sprint(s.Type), name) }

	switch options := slices.Concat(s.AnyOf, s.OneOf, s.AllOf); {
	case len(options) > 0:
		return d.sample(options[0], text)
	case s.Items != nil:
		return []any{d.sample(*s.Items, text)}
	case s.Format == "date-time":
		return clitest.Clock
	case s.Format == "byte" || s.ContentEncoding == "base64":
		return []byte(text)
	case is("string"):
		return text
	case is("boolean"):
		return false
	case is("integer"), is("number"):
		return 0
	}

	object := map[string]any{}
	for name, field := range s.Properties {
		_, isPage := s.Properties["items"]
		if name != "next" || !isPage {
			object[name] = d.sample(field, text)
		}
	}

	if len(object) == 0 {
		var values apiSchema
		object["*"] = text
		if json.Unmarshal(s.AdditionalProperties, &values) == nil && (values.Type != nil || values.Ref != "") {
			object["*"] = d.sample(values, text)
		}
	}

	return object
}
