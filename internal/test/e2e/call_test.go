package e2e

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"bcm/pki"
)

// problem is an error response of the API.
type problem struct {
	Status int    `json:"status"`
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

func (p *problem) Error() string { return fmt.Sprintf("%d %s: %s", p.Status, p.Code, p.Detail) }

// call sends a request to any manager that responds. It retries with the same request ID
// while there is no leader or the outcome is unknown.
func (g *testGrid) call(method, path string, in, out any) error {
	g.t.Helper()
	id := pki.NewID()

	var answer error
	err := poll(g.monitor.ctx, timeLimit, func(ctx context.Context) error {
		for _, m := range g.file.Managers {
			answer = g.callOne(ctx, m.URL, id, method, path, in, out)
			if isFinal(answer) {
				return nil
			}
		}

		return answer
	})

	return cmp.Or(err, answer)
}

// isFinal reports whether a request has succeeded, or was refused for a lasting reason.
func isFinal(err error) bool {
	if p, ok := errors.AsType[*problem](err); ok {
		return p.Status < http.StatusInternalServerError && p.Status != http.StatusTooManyRequests
	}

	return err == nil
}

// callOne sends a request once to one manager.
func (g *testGrid) callOne(ctx context.Context, base, id, method, path string, in, out any) error {
	var body io.Reader
	if in != nil {
		data, err := json.Marshal(in)
		if err != nil {
			return err
		}
		body = bytes.NewReader(data)
	}

	req, err := http.NewRequestWithContext(ctx, method, base+path, body)
	if err != nil {
		return err
	}

	req.Header.Set("Authorization", "Bearer "+g.file.Admin.Token)
	req.Header.Set("Bcm-Request-Id", id)
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}

	resp, err := g.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}

	if resp.StatusCode >= 300 {
		p := &problem{Status: resp.StatusCode}
		if err := json.Unmarshal(data, p); err != nil {
			p.Detail = string(data)
		}
		return p
	}

	if out == nil {
		return nil
	}

	return json.Unmarshal(data, out)
}

// mustCall is like call, but an error fails the test.
func (g *testGrid) mustCall(method, path string, in, out any) {
	g.t.Helper()
	if err := g.call(method, path, in, out); err != nil {
		g.t.Fatalf("%s %s: %v", method, path, err)
	}
}

// object is a JSON object to send.
type object = map[string]any
