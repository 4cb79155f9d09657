package benchgrid

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/internal/test/bcmbench/process"
)

// Server is a simulated SEP sesam server of the grid.
type Server struct {
	*process.Process
	Name    string
	AddedAt time.Time // by [Grid.AddServer]

	url, admin, password string
}

// AddServer starts a simulator with further flags, and adds it to the grid.
func (g *Grid) AddServer(ctx context.Context, name string, flags ...string) error {
	dir := filepath.Join(g.dir, name)
	address, err := process.ReserveAddress(ctx)
	if err := errors.Join(err, os.Mkdir(dir, 0o700)); err != nil {
		return err
	}

	s := &Server{
		Name:     name,
		url:      "https://" + address,
		admin:    "Administrator",
		password: "sesam",
	}
	line := []string{filepath.Join(filepath.Dir(g.bcm), "sesamsim"), "--listen", address, "--name", name, "--control"}
	if s.Process, err = process.Launch(dir, append(line, flags...)...); err != nil {
		return err
	}

	g.Servers = append(g.Servers, s)
	return s.AwaitReady(ctx, func() error {
		var shown struct{ Fingerprint string }
		err := s.Call(ctx, http.MethodGet, "/sesamsim/v1/status", nil, &shown)
		if err != nil {
			return err
		}

		s.AddedAt = time.Now()
		return g.Call(ctx, http.MethodPost, "/v1/nodes", map[string]any{
			"name": name, "roles": []string{"sesam-server"}, "address": s.url,
			"user": s.admin, "password": s.password, "fingerprint": shown.Fingerprint,
		}, nil)
	})
}

// Call sends a request directly to the server, as its superuser.
func (s *Server) Call(ctx context.Context, method, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, process.CallTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, method, s.url+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	req.SetBasicAuth(s.admin, s.password)
	trustAny := &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the server belongs to this benchmark
	c := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: trustAny}}

	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, data)
	}
	if err == nil && out != nil {
		err = json.Unmarshal(data, out)
	}

	return err
}
