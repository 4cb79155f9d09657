package apierror

import (
	"errors"
	"fmt"
	"net/http"
)

// Error is an error response without its URL, which is added when it is sent.
type Error struct {
	Status  int
	Key     string // by which clients tell errors apart
	Kind    string
	Message string
	Params  []any
}

func (e *Error) Error() string { return e.Key + ": " + e.Message }

// HasAssumedStatus reports whether the error is about an object, for which no status is documented.
func (e *Error) HasAssumedStatus() bool {
	return e.Status == http.StatusConflict || e.Kind == "OBJECT_NOT_FOUND"
}

// Body is the body of every error. It must have exactly these five members, because a known
// client fails if one is missing or added.
type Body struct {
	Error     string `json:"error"`
	Message   string `json:"message"`
	Parameter []any  `json:"parameter"`
	Type      string `json:"type"`
	URL       string `json:"url"`
}

// Body returns the body of the response to a request for url.
func (e *Error) Body(url string) Body {
	return Body{
		Error:     e.Key,
		Message:   e.Message,
		Parameter: e.Params,
		Type:      e.Kind,
		URL:       url,
	}
}

const generalKind = "GENERAL ERROR"

// BadRequest refuses a malformed request.
func BadRequest(format string, args ...any) error {
	return &Error{
		Status:  http.StatusBadRequest,
		Key:     "CLIENT_ERROR_BAD_REQUEST",
		Kind:    generalKind,
		Message: fmt.Sprintf(format, args...),
		Params:  nil,
	}
}

// Unauthorized refuses a request without valid credentials.
func Unauthorized(message string) error {
	return &Error{
		Status:  http.StatusUnauthorized,
		Key:     "CLIENT_ERROR_UNAUTHORIZED",
		Kind:    generalKind,
		Message: message,
		Params:  nil,
	}
}

// Forbidden refuses a request that the user has no permission for.
func Forbidden(message string) error {
	return &Error{
		Status:  http.StatusForbidden,
		Key:     "CLIENT_ERROR_FORBIDDEN",
		Kind:    generalKind,
		Message: message,
		Params:  nil,
	}
}

// NoEndpoint refuses a request to an unknown path.
func NoEndpoint(path string) error {
	return &Error{
		Status:  http.StatusNotFound,
		Key:     "CLIENT_ERROR_NOT_FOUND",
		Kind:    generalKind,
		Message: "unknown endpoint",
		Params:  []any{path},
	}
}

// WrongMethod refuses a request whose path exists with other methods only.
func WrongMethod(method string) error {
	return &Error{
		Status:  http.StatusMethodNotAllowed,
		Key:     "CLIENT_ERROR_METHOD_NOT_ALLOWED",
		Kind:    generalKind,
		Message: "this endpoint does not support the method " + method,
		Params:  []any{method},
	}
}

// NotEditable refuses a change of a predefined object.
func NotEditable(resource, key string) error {
	return &Error{
		Status:  http.StatusMethodNotAllowed,
		Key:     "CLIENT_ERROR_METHOD_NOT_ALLOWED",
		Kind:    "NOT_EDITABLE",
		Message: fmt.Sprintf("%s %q is predefined, and this change is not allowed", resource, key),
		Params:  []any{key},
	}
}

// NotFound reports a missing object. Its key is documented; its status is an assumption.
func NotFound(resource string, key any) error {
	return &Error{
		Status:  http.StatusNotFound,
		Key:     "object.not.found.id",
		Kind:    "OBJECT_NOT_FOUND",
		Message: fmt.Sprintf("%s: object %v does not exist", resource, key),
		Params:  []any{key},
	}
}

// Duplicate refuses an object that exists already. Its key is documented; its status is an
// assumption.
func Duplicate(resource string, key any) error {
	return &Error{
		Status:  http.StatusConflict,
		Key:     "duplicate.entry",
		Kind:    "DUPLICATE",
		Message: fmt.Sprintf("%s: %v already exists", resource, key),
		Params:  []any{key},
	}
}

// InUse refuses the removal of an object that another one needs. Its key and status are assumptions.
func InUse(resource string, key any, by string) error {
	return &Error{
		Status:  http.StatusConflict,
		Key:     "object.in.use",
		Kind:    "IN_USE",
		Message: fmt.Sprintf("%s: %v is needed by %s", resource, key, by),
		Params:  []any{key},
	}
}

// Internal reports a failure of the server.
func Internal(message string) error {
	return &Error{
		Status:  http.StatusInternalServerError,
		Key:     "SERVER_ERROR_INTERNAL",
		Kind:    generalKind,
		Message: message,
		Params:  nil,
	}
}

// Unavailable reports that the connection to the server behind the API is lost.
func Unavailable(message string) error {
	return &Error{
		Status:  http.StatusServiceUnavailable,
		Key:     "SERVER_ERROR_SERVICE_UNAVAILABLE",
		Kind:    generalKind,
		Message: message,
		Params:  nil,
	}
}

// From returns the Error in err. Other errors become an internal error, whose text is only
// logged.
func From(err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}

	errors.As(Internal("internal error; see the server's log"), &e)
	return e
}
