package command

import (
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/client"
	"bcm/fsm"
)

// slowRefuser is a manager that refuses each request after five seconds.
type slowRefuser struct{}

func (slowRefuser) Do(*http.Request) (*http.Response, error) {
	time.Sleep(5 * time.Second)
	return nil, &client.Refusal{Err: fsm.Errorf(fsm.Unavailable, "m1 gets no answer from m2")}
}

func TestSlowRetriesSayWhatTheyWaitFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, firstAfter := time.Now(), map[string]time.Duration{}
		g := &Grid{RetryFor: 10 * time.Second, RetryPause: time.Second, sender: slowRefuser{}}
		g.target.warn = func(text string) {
			if firstAfter[text] == 0 {
				firstAfter[text] = time.Since(began)
			}
		}

		_, err := g.send(&http.Request{URL: &url.URL{Path: "/v1/clients"}, Header: http.Header{}})
		got := firstAfter["still trying: m1 gets no answer from m2"]
		if got != 11*time.Second || fsm.CodeOf(err) != fsm.Unavailable {
			t.Errorf("got the warnings %v and the error %v", firstAfter, err)
		}
	})
}
