package problem

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/pki"
)

// Problem is the form of every error, after RFC 9457.
type Problem struct {
	// urn:bcm:problem: and the code
	Type string `json:"type"`

	// The status in words
	Title string `json:"title"`

	Status int `json:"status"`

	// Description of the problem and its remedy
	Detail string `json:"detail"`

	// Type of the error; programs should compare only this field
	Code fsm.Code `json:"code"`

	RequestID string `json:"request_id"`

	// Each bad field or parameter
	Errors []fsm.FieldError `json:"errors,omitempty"`

	// With the code second_factor_required: what POST /v1/login/finish needs
	SecondFactor *SecondFactor `json:"second_factor,omitempty"`
}

// SecondFactor continues a login whose password was right.
type SecondFactor struct {
	Ticket string `json:"ticket"`

	// WebAuthn's options to use a passkey; absent if the user has none
	Passkey map[string]any `json:"passkey,omitempty"`
}

// Ask returns the error that asks for the factor.
func (s *SecondFactor) Ask(message string) error {
	return factorError{fsm.Errorf(fsm.NeedsFactor, "%s", message), s}
}

type factorError struct {
	error
	factor *SecondFactor
}

func (e factorError) Unwrap() error { return e.error }

// Error returns the detail.
func (p *Problem) Error() string { return p.Detail }

// GetStatus returns the HTTP status. It implements huma.StatusError.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType returns the media type of RFC 9457. It implements huma.ContentTypeFilter.
func (p *Problem) ContentType(string) string { return MediaType }

// MediaType is the media type of a [Problem].
const MediaType = "application/problem+json"

// RequestHeader names the header with the id of a request.
const RequestHeader = "Bcm-Request-Id"

// KeepBackupsHeader lets a client ask its user before a retention deletes backups. The refusal has an error for a
// field of this name.
const KeepBackupsHeader = "Bcm-Keep-Backups"

// OverlapField is the field of a request that confirms a folder of two clients. The refusal has an error for it.
const OverlapField = "allow_overlap"

// Seconds until a client should retry.
const (
	RetryAfter         = "1"
	retryAfterNoQuorum = "60" // an operator has to start the missing managers first
)

// Of returns the problem for an error. An error that is not an [fsm.Error] is a fault of
// the manager: its text is logged, and the client does not see it.
func Of(log hclog.Logger, requestID string, err error) *Problem {
	e := PublicError(log, requestID, err)
	status := Status(e.Code)
	asking, _ := errors.AsType[factorError](err)

	return &Problem{
		Type:      "urn:bcm:problem:" + string(e.Code),
		Title:     http.StatusText(status),
		Status:    status,
		Detail:    e.Message,
		Code:      e.Code,
		RequestID: requestID,
		Errors:    e.Fields,

		SecondFactor: asking.factor,
	}
}

// PublicError returns err if it is an [fsm.Error]. Otherwise it logs err, unless it is a timeout,
// and returns an error that clients may see.
func PublicError(log hclog.Logger, requestID string, err error) *fsm.Error {
	if e, ok := errors.AsType[*fsm.Error](err); ok {
		return e
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return fsm.Errorf(fsm.Unavailable, "there was no answer in time; ask again")
	}

	log.Error("request failed", "request", requestID, "error", err)
	return fsm.Errorf(fsm.Internal, "a fault in the manager; its log says more under request %s", requestID)
}

// SetHeaders sets the headers that belong to the problem.
func (p *Problem) SetHeaders(h http.Header) {
	switch p.Status {
	case http.StatusServiceUnavailable, http.StatusTooManyRequests, http.StatusGatewayTimeout:
		if p.Code == fsm.Unavailable && len(p.Errors) > 0 {
			h.Set("Retry-After", retryAfterNoQuorum)
		}
		if h.Get("Retry-After") == "" {
			h.Set("Retry-After", RetryAfter)
		}
	case http.StatusUnauthorized:
		h.Set("WWW-Authenticate", `Bearer realm="bcm"`)
	}
}

// Write answers a request with the problem for err. If the answer has no request id yet,
// Write makes one, so that the log entry can be found.
func Write(log hclog.Logger, w http.ResponseWriter, err error) {
	id := w.Header().Get(RequestHeader)
	if id == "" {
		id = pki.NewID()
		w.Header().Set(RequestHeader, id)
	}

	p := Of(log, id, err)
	body, err := json.Marshal(p)
	if err != nil {
		panic(err) // impossible: only numbers and strings
	}

	p.SetHeaders(w.Header())
	w.Header().Set("Content-Type", MediaType)
	w.WriteHeader(p.Status)
	_, _ = w.Write(body) // the client may have disconnected
}
