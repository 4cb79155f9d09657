package sesam

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// answers is a fake server with fixed responses by path and a delay.
type answers struct {
	err   error
	took  time.Duration
	of    map[string]string
	asked int // requests other than logins
}

func (a *answers) RoundTrip(r *http.Request) (*http.Response, error) {
	body := `{"sessionId":"s"}`
	if !strings.HasSuffix(r.URL.Path, "/auth/login") {
		time.Sleep(a.took)
		a.asked++
		if a.err != nil {
			return nil, a.err
		}

		body = a.of[strings.TrimPrefix(r.URL.Path, rest.PathV2)]
	}

	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

func (a *answers) client() *rest.Client {
	c := rest.NewClient(fsm.ServerAccess{Address: "https://server"}, nil)
	c.HTTP = &http.Client{Transport: a}
	return c
}

// Only the newest results are kept.
func TestManyResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const many = 10_007
		var list []string
		for i := range many {
			// unsorted
			list = append(list, fmt.Sprintf(`{"savesetId":"S%05d","task":"mail","state":"SUCCESSFUL","startTime":%d}`,
				i, 1_700_000_000_000+(i*4_099)%many))
		}

		a := &answers{took: 3 * time.Second, of: map[string]string{"backups": "[" + strings.Join(list, ",") + "]"}}
		c := a.client()
		found, err := readResults(t.Context(), c, newServerState())
		if err != nil || len(found) != maxResults {
			t.Fatalf("%d results, %v", len(found), err)
		}

		for i, r := range found {
			if want := table.Time(1_700_000_000_000+many-1-i) * 1_000_000; r.At != want {
				t.Fatalf("result %d is of %d, want %d", i, r.At, want)
			}
		}
	})
}

// Responses that aren't complete lists cause an error.
func TestInvalidLists(t *testing.T) {
	for body, want := range map[string]string{
		`null`:                                  "",
		`[]`:                                    "",
		`[1, {"name":"a"}, null, {"name":"b"}]`: "ab",
		`{}`:                                    "is not a list",
		`<html>`:                                "not a complete list",
		``:                                      "not a complete list",
		`[{"name":"a"}`:                         "not a complete list",
		`[{"name":"a"} "b"]`:                    "not a complete list",
		`"x"`:                                   "is not a list",
		`["` + strings.Repeat("x", rest.MaxResponseSize) + `"]`: "larger than 64 MiB",
	} {
		var names string
		a := &answers{of: map[string]string{"things": body}}
		err := a.client().ForEach(t.Context(), rest.PathV2+"things", nil, func(o rest.Object) {
			names += o.Text("name")
		})
		switch {
		case err != nil && (!errors.Is(err, rest.ErrProtocol) || want == "" || !strings.Contains(err.Error(), want)):
			t.Errorf("%.30s: %v", body, err)
		case err == nil && names != want:
			t.Errorf("%.30s: %q, want %q", body, names, want)
		}
	}
}
