package problem

import (
	"fmt"
	"net/http"

	"bcm/fsm"
)

// Codes of errors that exist only in HTTP. The other codes are those of [fsm.Error].
const (
	Unreadable       fsm.Code = "unreadable"         // 400: the body is not JSON, or incomplete
	NoSuchMethod     fsm.Code = "method_not_allowed" // 405
	TooLarge         fsm.Code = "too_large"          // 413
	UnsupportedMedia fsm.Code = "unsupported_media"  // 415: the body is not application/json
	// 502: a SEP sesam server can't be reached, or its answer can't be passed on
	BadGateway     fsm.Code = "bad_gateway"
	GatewayTimeout fsm.Code = "gateway_timeout" // 504: a node or a SEP sesam server did not answer in time
)

// Status returns the HTTP status for a code.
func Status(code fsm.Code) int {
	switch code {
	case Unreadable:
		return http.StatusBadRequest
	case fsm.Unauthorized, fsm.NeedsFactor:
		return http.StatusUnauthorized
	case fsm.Denied:
		return http.StatusForbidden
	case fsm.NotFound:
		return http.StatusNotFound
	case NoSuchMethod:
		return http.StatusMethodNotAllowed
	case fsm.Conflict, fsm.ApprovalRequired:
		return http.StatusConflict
	case fsm.Precondition:
		return http.StatusPreconditionFailed
	case TooLarge:
		return http.StatusRequestEntityTooLarge
	case UnsupportedMedia:
		return http.StatusUnsupportedMediaType
	case fsm.Invalid, fsm.Mismatch:
		return http.StatusUnprocessableEntity
	case fsm.Exhausted:
		return http.StatusTooManyRequests
	case fsm.Unavailable:
		return http.StatusServiceUnavailable
	case BadGateway:
		return http.StatusBadGateway
	case GatewayTimeout, fsm.OutcomeUnknown:
		return http.StatusGatewayTimeout
	case fsm.NoRoom:
		return http.StatusInsufficientStorage
	default:
		return http.StatusInternalServerError
	}
}

// Invalid returns the error for one bad field or parameter.
func Invalid(field, format string, args ...any) *fsm.Error {
	msg := fmt.Sprintf(format, args...)
	return &fsm.Error{
		Code:    fsm.Invalid,
		Message: field + ": " + msg,
		Fields:  []fsm.FieldError{{Field: field, Message: msg}},
	}
}

// NoPath returns the error for a path that the API does not have.
func NoPath(r *http.Request) error {
	return fsm.Errorf(fsm.NotFound, "there is no %s; /openapi.json lists all paths", r.URL.Path)
}

// NoMethod returns the error for a method that the path does not support. The Allow header
// of w must list the supported methods.
func NoMethod(w http.ResponseWriter, r *http.Request) error {
	return fsm.Errorf(NoSuchMethod, "%s does not take %s, only %s", r.URL.Path, r.Method, w.Header().Get("Allow"))
}
