package rpc

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"syscall"

	"bcm/fsm"
)

// Status codes of the calls, besides 200 and 204.
const (
	StatusRefused        = http.StatusConflict           // an fsm.Error is in the body
	StatusNotLeader      = http.StatusMisdirectedRequest // not the leader: nothing was done
	StatusOutcomeUnknown = http.StatusGatewayTimeout     // may have been done
)

// LeaderError means that the called member is not or no longer the leader, or did not answer.
type LeaderError struct {
	Cause          error
	OutcomeUnknown bool // the entry may have been applied
}

func (e *LeaderError) Error() string { return e.Cause.Error() }

// AsFSMError returns the error for callers that do not try again.
func (e *LeaderError) AsFSMError() *fsm.Error {
	if e.OutcomeUnknown {
		return fsm.Errorf(fsm.OutcomeUnknown,
			"the leader failed before it answered (%v): the change may have been made; "+
				"ask again with the same request id", e.Cause)
	}

	return fsm.Errorf(fsm.Unavailable, "the managers have no leader at the moment (%v): nothing was changed", e.Cause)
}

// Unreachable reports whether a call failed because the manager could not be reached or did not
// answer.
func Unreachable(err error) bool {
	e, ok := errors.AsType[*LeaderError](err)
	if !ok {
		return false
	}

	_, unanswered := errors.AsType[*url.Error](e.Cause)
	return unanswered
}

// Refused reports whether a call failed because nothing listens on the manager's port.
func Refused(err error) bool {
	e, ok := errors.AsType[*LeaderError](err)
	return ok && errors.Is(e.Cause, syscall.ECONNREFUSED)
}

// ErrUnknownCall is the cause of a [LeaderError] if the called member does not know the call.
var ErrUnknownCall = errors.New("runs an older version, which does not know this call")

// StatusOf returns the status code for an error, and the error to send in the body.
func StatusOf(err error) (status int, refusal *fsm.Error) {
	var m *LeaderError
	switch {
	case err == nil:
		return http.StatusOK, nil
	case errors.As(err, &m) && m.OutcomeUnknown:
		return StatusOutcomeUnknown, m.AsFSMError()
	case errors.As(err, &m):
		return StatusNotLeader, m.AsFSMError()
	case errors.As(err, &refusal):
		return StatusRefused, refusal
	default:
		return StatusRefused, fsm.Errorf(fsm.Internal, "%v", err)
	}
}

// ErrorOf returns the error for the status code with which a manager has answered. It is the
// inverse of [StatusOf].
func ErrorOf(id string, status int, refusal *fsm.Error) error {
	switch {
	case status == http.StatusOK:
		return nil
	case refusal == nil:
		return &LeaderError{Cause: fmt.Errorf("manager %s answered with status %d", id, status), OutcomeUnknown: true}
	case status == StatusRefused:
		return refusal
	default:
		return &LeaderError{Cause: fmt.Errorf("manager %s: %w", id, refusal), OutcomeUnknown: status != StatusNotLeader}
	}
}
