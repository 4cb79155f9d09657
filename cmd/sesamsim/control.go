package main

import (
	"bytes"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
)

// controlPath is the endpoint by which tests control the server. It is exempt from faults and
// from the request log.
const controlPath = "/sesamsim/v1/"

// handleControl handles a request to the control endpoint. Its credentials are those of the
// command line, even if the superuser's password has changed.
func (s *server) handleControl(r *http.Request) api.Reply {
	name, password, _ := r.BasicAuth()
	given := []byte(name + "\x00" + password)
	expected := []byte(s.opt.admin + "\x00" + s.opt.password)
	if subtle.ConstantTimeCompare(given, expected) != 1 {
		return s.api.ErrorReply(
			apierror.Unauthorized("the control endpoint requires the credentials of --admin and --password"),
			r.URL.String(),
		)
	}

	if call, ok := strings.CutPrefix(r.URL.Path, controlPath+"api/"); ok {
		r = r.Clone(r.Context())
		r.URL.Path = api.V2 + call
		reply, _ := s.adminAPI.Handle(r)

		return reply
	}

	// Backups that were due earlier must not get the new settings.
	if err := s.sim.Advance(s.sim.Now()); err != nil {
		return s.api.ErrorReply(err, r.URL.String())
	}

	body, err := api.ReadBody(r)
	if err != nil {
		return s.api.ErrorReply(err, r.URL.String())
	}

	out, err := s.control(r.Method+" "+strings.TrimPrefix(r.URL.Path, controlPath), body)
	if err != nil {
		return s.api.ErrorReply(err, r.URL.String())
	}

	return s.api.Reply(out)
}

func (s *server) control(endpoint string, body []byte) (any, error) {
	switch endpoint {
	case "GET status":
		certificate, ca := s.data.fingerprints()
		return map[string]any{
			"requests":         s.requests.total.Load(),
			"sessions":         s.sim.Accounts.SessionCount(),
			"fingerprint":      s.cert.Fingerprint(),
			"bytes_sent":       s.requests.bytesSent.Load(),
			"data_fingerprint": certificate,
			"data_ca":          ca,
			"release":          s.opt.release.Version,
			"version":          version,
		}, nil
	case "GET requests":
		return s.requests.list(), nil
	case "GET data":
		return json.RawMessage(s.sim.DB.Document()), nil
	case "POST reload":
		if err := s.reload(); err != nil {
			return nil, apierror.BadRequest("the certificate was not changed: %v", err)
		}
		return map[string]any{"fingerprint": s.cert.Fingerprint()}, nil
	}

	return s.controlSettings(endpoint, body)
}

// controlSettings reads and replaces the lacks, the faults and the settings of backups.
func (s *server) controlSettings(endpoint string, body []byte) (any, error) {
	switch endpoint {
	case "GET lacks":
		return s.sim.Lacks(), nil
	case "PUT lacks":
		lacks, err := parseLacks(body)
		if err == nil {
			s.sim.SetLacks(lacks)
		}
		return lacks, err
	case "GET faults":
		return s.faults.Get(), nil
	case "PUT faults":
		var f sesamsim.FaultConfig
		if err := decodeStrict(body, &f); err != nil {
			return nil, err
		}
		if err := f.Validate(); err != nil {
			return nil, apierror.BadRequest("%v", err)
		}

		s.faults.Set(f)
		return f, nil
	case "GET runs":
		return s.sim.Results.Runs(), nil
	case "PUT runs":
		r := s.sim.Results.Runs()
		r.NextFinalStates = nil
		r.FinalStateWeights = nil
		if err := decodeStrict(body, &r); err != nil {
			return nil, err
		}
		if err := r.Validate(); err != nil {
			return nil, apierror.BadRequest("%v", err)
		}

		s.sim.Results.SetRuns(r)
		return r, nil
	}

	return s.controlAccess(endpoint, body)
}

// controlAccess expires sessions, locks accounts, and lets hosts refuse the server.
func (s *server) controlAccess(endpoint string, body []byte) (any, error) {
	var target struct {
		User   string `json:"user"`
		Client string `json:"client"`
	}
	if err := decodeStrict(body, &target); err != nil {
		return nil, err
	}

	switch endpoint {
	case "POST sessions/expire":
		return map[string]any{"expired": s.sim.Accounts.ExpireSessions(target.User)}, nil
	case "POST hosts/refuse":
		return map[string]any{"refuses": true}, s.sim.SetHostRefusal(target.Client, true)
	case "POST hosts/admit":
		return map[string]any{"refuses": false}, s.sim.SetHostRefusal(target.Client, false)
	case "POST users/lock":
		return map[string]any{"locked": true}, s.sim.Accounts.Lock(target.User, true)
	case "POST users/unlock":
		return map[string]any{"locked": false}, s.sim.Accounts.Lock(target.User, false)
	}

	return nil, apierror.NoEndpoint(endpoint)
}

func parseLacks(text []byte) (lacks sesamsim.Lacks, err error) {
	if err := decodeStrict(text, &lacks); err != nil {
		return lacks, err
	}
	if err := lacks.Validate(); err != nil {
		return lacks, apierror.BadRequest("%v", err)
	}

	return lacks, nil
}

// decodeStrict decodes a body and refuses unknown members. An empty body is an empty object.
func decodeStrict(body []byte, to any) error {
	if len(body) == 0 {
		return nil
	}

	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(to); err != nil {
		return apierror.BadRequest("the body: %v", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return apierror.BadRequest("the body is more than one JSON value")
	}

	return nil
}
