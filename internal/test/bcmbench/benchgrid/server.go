package benchgrid

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"bcm/internal/test/bcmbench/process"
)

// Server is a simulated SEP sesam server of the grid.
type Server struct {
	*process.Process
	Name string

	url, admin, password string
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
