package clusterapi_test

import (
	"bufio"
	"net/http"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/api/resttest"
)

// The log of a manager is streamed as it is written, from the requested level on.
func TestFollowLog(t *testing.T) {
	env := resttest.New(t)
	log := hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Error, Output: t.Output()})
	env.API.Log = log
	front, client := env.ServeHTTPS(t)

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
		front.URL+"/v1/cluster/log?level=debug", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}

	req.Header.Set("Authorization", "Bearer "+env.Token)
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	log.Named("cluster").Trace("too low")
	log.Named("cluster").Debug("seen", "index", 7)
	lines := bufio.NewScanner(resp.Body)
	if !lines.Scan() || !strings.Contains(lines.Text(), "cluster: seen: index=7") {
		t.Errorf("the first line is %q, %v", lines.Text(), lines.Err())
	}

	env.API.Close()
	if lines.Scan() {
		t.Errorf("a line after the API was closed: %q", lines.Text())
	}
}

func TestProfiles(t *testing.T) {
	env := resttest.New(t)
	rec := env.Ask(t, "GET", "/v1/cluster/profile?of=goroutine", "")
	if !strings.HasPrefix(rec.Body.String(), "goroutine profile:") {
		t.Errorf("goroutines: got %d %.80s, want the body to begin with %q", rec.Code, rec.Body, "goroutine profile:")
	}

	for _, of := range []string{"heap", "cpu&for=10ms"} {
		rec := env.Ask(t, "GET", "/v1/cluster/profile?of="+of, "")
		if rec.Code != 200 || !strings.HasPrefix(rec.Body.String(), "\x1f\x8b") {
			t.Errorf("%s: %d, %d bytes", of, rec.Code, rec.Body.Len())
		}
	}

	for _, bad := range []string{"", "?of=secrets", "?of=cpu&for=2m", "?of=cpu&for=x"} {
		if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/cluster/profile"+bad, "")); p.Status != 422 {
			t.Errorf("%q: got %+v, want status 422", bad, p)
		}
	}

	if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/cluster/log?level=loud", "")); p.Status != 422 {
		t.Errorf("unknown level: got %+v, want status 422", p)
	}
}
