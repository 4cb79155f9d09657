package backup_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// Only a search that has ended may say that a file doesn't exist.
func TestIncompleteFindFails(t *testing.T) {
	const (
		match    = `{"client":"web-1","name":"hosts","path":"/etc/hosts","type":"file"}`
		timedOut = `"missed":[{"client":"web-1",` +
			`"reason":"0 of 1 backup searched within the limits of time and memory"}]`
		tooMany = `"missed":[{"client":"web-1","reason":"it has more matches than the limit of 1"}]`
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

// A search that can't read backups ends at once, and blames neither the time nor the file's name.
func TestUnreadableBackupsFailASearch(t *testing.T) {
	const (
		find    = "find hosts --client web-1"
		history = "backup history /etc/hosts --client web-1"
		version = `{"items":[{"object":"o1","backups":["b7"]}]}`
		offline = `{"code":"unavailable","detail":"s1 is offline"}`
	)

	for _, c := range []struct {
		args                  string
		status                int
		response, output, why string
	}{
		{find, 200, `{"items":[],"backups":2,"searched":1,"partial":true}`, "", "backups are missing"},
		{history, 200, `{"items":[]}`, "", "backups are missing"},
		{history, 200, version, "b7", "backups are missing"},
		{find, 503, offline, "", "s1 is offline"},
		{history, 503, offline, "", "s1 is offline"},
	} {
		var requests atomic.Int32
		w := clitest.New(t)
		w.Handler = http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			out.Header().Set("Bcm-Unsearched", "backups are missing")
			out.WriteHeader(c.status)
			io.WriteString(out, c.response)
		})

		got := w.Run(strings.Fields(c.args)...)
		saysWhy := strings.Contains(got.Err, "the search is incomplete: "+c.why)
		if got.Code != 3 || !saysWhy || !strings.Contains(got.Out, c.output) {
			t.Errorf("%s: got %+v, want exit code 3, the reason %q and the output %q", c.args, got, c.why, c.output)
		}
		if requests.Load() != 1 {
			t.Errorf("%s: got %d requests, want one", c.args, requests.Load())
		}
	}
}
