package configapi_test

import (
	"strings"
	"testing"

	"bcm/api/configapi"
	"bcm/api/resttest"
)

// Any grid file gets a preview or a refusal that blames the file, and its preview changes nothing.
func FuzzGridFile(f *testing.F) {
	for _, lines := range handWritten {
		file := lines[0]
		for _, field := range lines[1:] {
			first, _, _ := strings.Cut(field, "|")
			file += "\n  " + first
		}

		f.Add(file)
	}

	f.Add("tasks:\n- {name: t, client: a, source: &s {paths: [/a]}}\n- {<<: {name: u}, client: a, source: *s}")

	f.Fuzz(func(t *testing.T, file string) {
		env := smallGrid(t)
		before := export(t, env)

		in := configapi.ApplyInput{YAML: file, Confirmation: dryRun}
		if got := env.Ask(t, "POST", "/v1/config/apply", resttest.JSONOf(t, in)); got.Code >= 500 {
			t.Errorf("got %d: %s", got.Code, got.Body)
		}
		if after := export(t, env); after != before {
			t.Errorf("the preview has changed the grid to\n%s", after)
		}
	})
}
