package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

// The load on the proxy while leaders are killed.
const (
	proxyServers = 4
	proxyPause   = 5 * time.Millisecond // of a client between two requests
)

// measureProxyFailover kills leaders while 64 clients use SEP sesam servers through the proxy, each
// in its own session. It reports which requests fail and checks that every client gets the
// responses of its own session and server.
func (b *bench) measureProxyFailover(ctx context.Context) error {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3})
	if err != nil {
		return err
	}

	for i := range proxyServers {
		name := fmt.Sprint("origin-", i)
		origin := b.startOrigin(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, name+" "+r.Header.Get("X-Sep-Session"))
		})
		if err := addServer(ctx, g, name, origin, ""); err != nil {
			return err
		}
	}

	c := &proxyTest{Grid: g}
	working, stopClients := context.WithCancel(ctx)
	defer stopClients()

	var wg sync.WaitGroup
	for i := range usualClients {
		wg.Go(func() { c.runClient(working, i) })
	}

	err = c.killLeaders(ctx, b.rounds, b.roundLength)
	stopClients()
	wg.Wait()

	if err != nil {
		return err
	}

	return c.addTo(&b.report)
}

// proxyTest collects the results of the clients.
type proxyTest struct {
	*benchgrid.Grid
	killTimes    []time.Time
	mu           sync.Mutex
	failureTimes []time.Time
	answers      [usualClients]atomic.Int64
	misrouted    atomic.Int64 // responses of another session or server
}

// killLeaders kills and restarts the leader several times. Before and after each kill, all clients
// are served for some time.
func (c *proxyTest) killLeaders(ctx context.Context, kills int, calm time.Duration) error {
	for {
		if err := c.awaitAnswers(ctx); err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, calm); err != nil {
			return err
		}
		if len(c.killTimes) == kills {
			return nil
		}

		leader, err := c.Leader(ctx)
		if err != nil {
			return err
		}

		c.killTimes = append(c.killTimes, time.Now())
		if err := errors.Join(leader.Kill(ctx), leader.Start()); err != nil {
			return err
		}
	}
}

// awaitAnswers waits until each client has got a further answer.
func (c *proxyTest) awaitAnswers(ctx context.Context) error {
	var before [usualClients]int64
	for client := range before {
		before[client] = c.answers[client].Load()
	}

	return process.Await(ctx, func() error {
		for client, count := range before {
			if c.answers[client].Load() == count {
				return fmt.Errorf("client %d gets no answer", client)
			}
		}
		return nil
	})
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
		next, body, err := c.request(ctx, api, host, "/sesam/"+origin+"/whoami", session)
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
			c.answers[client].Add(1)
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

// addTo reports the time from each kill to the last failed request.
func (c *proxyTest) addTo(r *report) error {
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

	r.add("last failed request through the proxy after a killed leader", "s", last...)
	r.note("proxy-failover: %d requests failed", len(c.failureTimes))

	if c.misrouted.Load() > 0 || beforeFirstKill > 0 {
		return fmt.Errorf("%d responses of another session or server, %d failures before the first kill",
			c.misrouted.Load(), beforeFirstKill)
	}

	return nil
}
