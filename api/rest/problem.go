package rest

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"bcm/api/problem"
	"bcm/fsm"
)

// refuse answers a request that huma does not handle with a problem.
func (c *Call) refuse(err error) { problem.Write(c.Logger, c.Writer, c.outgoing(err)) }

// outgoing returns an error as the user may see it, and records a refusal for a missing right.
func (c *Call) outgoing(err error) error {
	shown := c.redacted(err)
	if fsm.CodeOf(err) == fsm.Denied {
		c.recordRefusal(shown)
	}

	return shown
}

// Invalid returns the error for one bad field or parameter.
func Invalid(field, format string, args ...any) *fsm.Error {
	return problem.Invalid(field, format, args...)
}

// convertError converts huma's error for an invalid body to a problem. It leaves out the values,
// which huma's details repeat, because they may be secrets.
func (a *API) convertError(ctx huma.Context, _ string, v any) (any, error) {
	m, ok := v.(*huma.ErrorModel)
	if !ok {
		return v, nil
	}

	e := &fsm.Error{Code: fsm.Internal, Message: m.Detail}
	switch m.Status {
	case http.StatusBadRequest:
		e.Code = problem.Unreadable
		e.Message = "the body is not valid JSON"
	case http.StatusUnprocessableEntity:
		e.Code = fsm.Invalid
		e.Message = "the body has invalid fields"
	}

	var details []string
	for _, d := range m.Errors {
		f := fsm.FieldError{Field: strings.TrimPrefix(d.Location, "body."), Message: d.Message}
		if known, unknown := a.Document.UnknownField(ctx.Operation(), d.Location); unknown {
			f.Message = "unknown field; the fields are " + strings.Join(known, ", ")
		}

		e.Fields = append(e.Fields, f)
		details = append(details, f.Field+": "+f.Message)
	}

	slices.Sort(details)
	if len(details) > 0 {
		e.Message += ": " + strings.Join(details, "; ")
	}

	return problem.Of(a.Logger, ctx.Header(problem.RequestHeader), e), nil
}

// HumaError converts an error to one that huma writes unchanged.
func (c *Call) HumaError(err error) error {
	if kept, ok := errors.AsType[*Kept](err); ok {
		return kept
	}
	if w, ok := errors.AsType[*pendingApproval](err); ok {
		c.SetHeader(ApprovalHeader, w.ID)
		c.SetHeader("Location", "/v1/approvals/"+w.ID)
		return w
	}

	p := problem.Of(c.Logger, c.requestID(), c.outgoing(err))
	p.SetHeaders(c.Writer.Header())
	return p
}
