package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
	"bcm/pki"
)

// The load on the proxy while leaders are killed.
const (
	proxyClients = 64
	proxyServers = 4
	proxyPause   = 5 * time.Millisecond // of a client between two requests
	proxyKills   = 3
	killInterval = 4 * time.Second // between two kills
)

// measureProxyFailover kills leaders while 64 clients use SEP sesam servers through the proxy, each
// in its own session. It reports which requests fail and checks that every client gets the
// responses of its own session and server.
func (b *bench) measureProxyFailover(ctx context.Context) (err error) {
	g, err := benchgrid.Start(ctx, b.bcm, benchgrid.Shape{Managers: 3})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.Stop()) }()

	if _, err := g.Leader(ctx, true); err != nil {
		return err
	}

	c := &proxyTest{Grid: g}
	for i := range proxyServers {
		origin := newSessionEchoServer(fmt.Sprint("origin-", i))
		defer origin.Close()
		err := g.Call(ctx, http.MethodPost, "/v1/nodes",
			map[string]any{
				"name":        origin.name,
				"roles":       []string{"sesam-server"},
				"address":     origin.URL,
				"user":        "bench",
				"password":    "bench",
				"fingerprint": pki.Fingerprint(origin.Certificate()),
				"passthrough": true,
			},
			nil)
		if err != nil {
			return err
		}
	}

	working, stopClients := context.WithCancel(ctx)
	defer stopClients()

	var wg sync.WaitGroup
	for i := range proxyClients {
		wg.Go(func() { c.runClient(working, i) })
	}

	err = c.killLeaders(ctx)
	stopClients()
	wg.Wait()

	if err != nil {
		return err
	}

	return c.addToReport(b)
}

// proxyTest collects the results of the clients.
type proxyTest struct {
	*benchgrid.Grid
	mu           sync.Mutex
	killTimes    []time.Time
	failureTimes []time.Time
	answered     atomic.Int64
	misrouted    atomic.Int64 // responses of another session or server
}

// killLeaders kills the leader several times.
func (c *proxyTest) killLeaders(ctx context.Context) error {
	for range proxyKills {
		if err := backoff.Sleep(ctx, killInterval); err != nil {
			return err
		}

		leader, err := c.Leader(ctx, true)
		if err != nil {
			return err
		}

		c.mu.Lock()
		c.killTimes = append(c.killTimes, time.Now())
		c.mu.Unlock()

		if err := errors.Join(leader.Kill(ctx), leader.Start()); err != nil {
			return err
		}
	}

	return backoff.Sleep(ctx, killInterval)
}

// runClient sends requests in one session until ctx ends. Like a real client it follows redirects
// and tries the next manager after an error.
func (c *proxyTest) runClient(ctx context.Context, client int) {
	api := &http.Client{
		Timeout:       process.CallTimeout,
		Transport:     &http.Transport{TLSClientConfig: c.TLSConfig.Clone()},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	defer api.CloseIdleConnections()

	origin := fmt.Sprint("origin-", client%proxyServers)
	session := fmt.Sprint("session-", client)
	at := client % len(c.Managers)
	host := c.Managers[at].Host
	for backoff.Sleep(ctx, proxyPause) == nil {
		next, body, err := c.request(ctx, api, host, "/sesam/"+origin+"/sep/api/v2/whoami", session)
		switch {
		case ctx.Err() != nil:
			return
		case next != "":
			host = next
		case err != nil:
			c.mu.Lock()
			c.failureTimes = append(c.failureTimes, time.Now())
			c.mu.Unlock()
			at = (at + 1) % len(c.Managers)
			host = c.Managers[at].Host
		case body != origin+" "+session:
			c.misrouted.Add(1)
		default:
			c.answered.Add(1)
		}
	}
}

// request sends one request. It returns either the manager to which it was redirected, or the
// response.
func (c *proxyTest) request(
	ctx context.Context,
	api *http.Client,
	host, path, session string,
) (next, body string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+host+path, http.NoBody)
	if err != nil {
		return "", "", err
	}

	req.Header.Set("X-Sep-Session", session)
	resp, err := api.Do(req)
	if err != nil {
		return "", "", err
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return "", "", err
	case resp.StatusCode == http.StatusTemporaryRedirect:
		to, err := url.Parse(resp.Header.Get("Location"))
		if err != nil {
			return "", "", err
		}
		return to.Host, "", nil
	case resp.StatusCode != http.StatusOK:
		return "", "", fmt.Errorf("%s: %s", resp.Status, data)
	}

	return "", string(data), nil
}

// addToReport reports the time from each kill to the last failed request.
func (c *proxyTest) addToReport(b *bench) error {
	last := make([]float64, len(c.killTimes))
	beforeFirstKill := 0
	for _, at := range c.failureTimes {
		kill := -1
		for i, k := range c.killTimes {
			if at.After(k) {
				kill = i
			}
		}

		if kill < 0 {
			beforeFirstKill++
			continue
		}

		last[kill] = max(last[kill], at.Sub(c.killTimes[kill]).Seconds())
	}

	b.report.Add(
		fmt.Sprintf("last failed request of %d clients after the leader was killed", proxyClients),
		"s",
		report.Goal{Max: 0.7, Worst: 1},
		last...,
	)

	b.report.Add("  requests that failed before the first kill", "", report.Goal{Zero: true}, float64(beforeFirstKill))
	b.report.Add("  responses of another session or server", "", report.Goal{Zero: true}, float64(c.misrouted.Load()))
	b.report.Note(fmt.Sprintf("carry: %d requests were answered, %d failed", c.answered.Load(), len(c.failureTimes)))

	if c.misrouted.Load() > 0 || beforeFirstKill > 0 || c.answered.Load() == 0 {
		return fmt.Errorf("%d responses of another session or server, %d failures before the first kill, %d responses",
			c.misrouted.Load(), beforeFirstKill, c.answered.Load())
	}

	return nil
}

// sessionEchoServer is a server whose responses contain its name and the request's session.
type sessionEchoServer struct {
	*httptest.Server
	name string
}

func newSessionEchoServer(name string) *sessionEchoServer {
	return &sessionEchoServer{
		name: name,
		Server: httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, "/whoami") {
				http.NotFound(w, r)
				return
			}
			_, _ = io.WriteString(w, name+" "+r.Header.Get("X-Sep-Session"))
		})),
	}
}
