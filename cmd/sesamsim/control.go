package main

import (
	"bytes"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"bcm/cmd/sesamsim/api"
	"bcm/cmd/sesamsim/apierror"
	"bcm/cmd/sesamsim/fault"
)

// controlPath is the endpoint by which tests control the server. It is exempt from faults and
// from the request log.
const controlPath = "/sesamsim/v1/"

// controlled handles a request to the control endpoint. Its credentials are those of the
// command line, even if the superuser's password has changed.
func (s *server) controlled(r *http.Request) api.Reply {
	name, password, _ := r.BasicAuth()
	given := []byte(name + "\x00" + password)
	expected := []byte(s.opt.admin + "\x00" + s.opt.password)
	if subtle.ConstantTimeCompare(given, expected) != 1 {
		return s.api.Refuse(
			apierror.Unauthorized("the control endpoint requires the credentials of --admin and --password"),
			r.URL.String(),
		)
	}

	body, err := api.ReadBody(r)
	if err != nil {
		return s.api.Refuse(err, r.URL.String())
	}

	out, err := s.control(r.Method+" "+strings.TrimPrefix(r.URL.Path, controlPath), body)
	if err != nil {
		return s.api.Refuse(err, r.URL.String())
	}

	return s.api.Answer(out)
}

func (s *server) control(what string, body []byte) (any, error) {
	switch what {
	case "GET status":
		return map[string]any{
			"requests":    s.record.total.Load(),
			"sessions":    s.sim.Accounts.Sessions(),
			"fingerprint": s.cert.Fingerprint(),
			"release":     s.opt.release.Full,
			"version":     version,
		}, nil
	case "GET requests":
		return s.record.list(), nil
	case "GET faults":
		return s.dice.Get(), nil
	case "PUT faults":
		var f fault.Config
		if err := strict(body, &f); err != nil {
			return nil, err
		}
		if err := f.Valid(); err != nil {
			return nil, apierror.BadRequest("%v", err)
		}

		s.dice.Set(f)
		return f, nil
	case "GET runs":
		return s.sim.Results.Runs(), nil
	case "PUT runs":
		r := s.sim.Results.Runs()
		r.Next = nil
		r.Ends = nil
		if err := strict(body, &r); err != nil {
			return nil, err
		}
		if err := r.Valid(); err != nil {
			return nil, apierror.BadRequest("%v", err)
		}

		s.sim.Results.SetRuns(r)
		return r, nil
	case "POST reload":
		if err := s.cert.Reload(); err != nil {
			return nil, apierror.BadRequest("the certificate was not changed: %v", err)
		}
		return map[string]any{"fingerprint": s.cert.Fingerprint()}, nil
	}

	return s.controlUsers(what, body)
}

// controlUsers expires sessions and locks accounts.
func (s *server) controlUsers(what string, body []byte) (any, error) {
	var of struct {
		User string `json:"user"`
	}
	if err := strict(body, &of); err != nil {
		return nil, err
	}

	switch what {
	case "POST sessions/expire":
		return map[string]any{"expired": s.sim.Accounts.Expire(of.User)}, nil
	case "POST users/lock":
		return map[string]any{"locked": true}, s.sim.Accounts.Lock(of.User, true)
	case "POST users/unlock":
		return map[string]any{"locked": false}, s.sim.Accounts.Lock(of.User, false)
	}

	return nil, apierror.NoEndpoint(what)
}

// strict decodes a body and refuses unknown members. An empty body is an empty object.
func strict(body []byte, to any) error {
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
