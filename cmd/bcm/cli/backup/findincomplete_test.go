package backup_test

import (
	"encoding/json"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// Only a search that has ended may say that a file doesn't exist.
func TestIncompleteFindFails(t *testing.T) {
	const (
		match    = `{"client":"web-1","name":"hosts","path":"/etc/hosts","type":"file"}`
		timedOut = `"missed":[{"client":"web-1","reason":"only 0 of its 1 backups were searched in time"}]`
		tooMany  = `"missed":[{"client":"web-1","reason":"it has more than 1 matches"}]`
	)

	for _, c := range []struct {
		name, flags, response string
		code                  int
		saysNoFiles           bool
	}{
		{"one client, complete", "--client web-1", `{"items":[],"backups":1,"searched":1}`, 0, true},
		{"one client, stopped", "--client web-1", `{"items":[],"backups":1,"partial":true}`, 3, false},
		{"one client, stopped after a match", "--client web-1", `{"items":[` + match + `],"partial":true}`, 3, false},
		{"all clients, complete", "", `{"items":[],"clients":1,"searched":1}`, 0, true},
		{"all clients, stopped", "", `{"items":[],` + timedOut + `}`, 3, false},
		{"all clients, stopped after a match", "", `{"items":[` + match + `],` + timedOut + `}`, 3, false},
		{"all clients, limit reached", "--limit 1", `{"items":[` + match + `],"next":"x",` + tooMany + `}`, 0, false},
	} {
		for _, output := range []string{"", "--quiet", "--json"} {
			t.Run(c.name+" "+output, func(t *testing.T) {
				w := clitest.New(t).On("GET /v1/files", 200, c.response).
					On("GET /v1/clients/web-1/files", 200, c.response)

				got := w.Run(strings.Fields("find hosts " + c.flags + " " + output)...)
				if got.Code != c.code || strings.Contains(got.Err, "the search is incomplete") != (c.code == 3) {
					t.Errorf("got %+v, want exit code %d, and with 3 its reason", got, c.code)
				}
				if want := c.saysNoFiles && output == ""; strings.Contains(got.Err, "no files") != want {
					t.Errorf("got the message %q, want that it says \"no files\": %t", got.Err, want)
				}
				if strings.Contains(got.Out, "/etc/hosts") != strings.Contains(c.response, match) {
					t.Errorf("got the output %q, want the matches of %s", got.Out, c.response)
				}
				if output == "--json" && !json.Valid([]byte(got.Out)) {
					t.Errorf("got the output %q, want JSON", got.Out)
				}
			})
		}
	}
}
