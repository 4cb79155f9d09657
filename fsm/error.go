package fsm

import (
	"errors"
	"fmt"
	"strings"
)

// Code is the kind of an [Error]. It is the only part of an error that programs compare.
type Code string

// The codes, and what the client should do.
const (
	Invalid      Code = "invalid"                // correct the request
	NotFound     Code = "not_found"              // the named object does not exist
	Conflict     Code = "conflict"               // the state is not what the request expects
	Precondition Code = "precondition"           // the object has changed since it was read (If-Match)
	Denied       Code = "denied"                 // the user lacks the right
	Unauthorized Code = "unauthorized"           // the client is not authenticated
	NeedsFactor  Code = "second_factor_required" // the password is right; now give a second factor
	Mismatch     Code = "mismatch"               // the request id was used for another request
	Unavailable  Code = "unavailable"            // certainly not done; try again later
	// certainly not done: the manager's disk is full; free some space, or ask another manager
	NoRoom           Code = "no_room"
	OutcomeUnknown   Code = "outcome_unknown"   // perhaps done; repeat the request with the same id
	ApprovalRequired Code = "approval_required" // another user must grant the change
	Exhausted        Code = "exhausted"         // a limit is reached; try again later
	Internal         Code = "internal"          // a bug
)

// Error is an error that reaches the client unchanged: from apply through the leader and
// the HTTP API.
type Error struct {
	Code    Code         `cbor:"code"`
	Message string       `cbor:"message"`
	Fields  []FieldError `cbor:"fields,omitempty"`
}

// FieldError names one bad field of a request.
type FieldError struct {
	Field   string `cbor:"field" json:"field"`
	Message string `cbor:"message" json:"message"`
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an [Error] of the given code.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// NotDone reports whether the request certainly had no effect and is not at fault. It may
// succeed later, or on another manager.
func (c Code) NotDone() bool { return c == Unavailable || c == NoRoom }

// CodeOf returns the code of err: [Internal] when it has none, "" for nil.
func CodeOf(err error) Code {
	if err == nil {
		return ""
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}

	return Internal
}

// InvalidField returns the error for a field with a bad value.
func InvalidField(field, format string, args ...any) *Error {
	msg := fmt.Sprintf(format, args...)
	return &Error{
		Code:    Invalid,
		Message: field + ": " + msg,
		Fields:  []FieldError{{field, msg}},
	}
}

// TakenField returns the error for a value that is already in use.
func TakenField(field, format string, args ...any) *Error {
	msg := fmt.Sprintf(format, args...)
	return &Error{
		Code:    Conflict,
		Message: msg,
		Fields:  []FieldError{{field, msg}},
	}
}

// NotOneOf returns the error for a value that is not one of the known ones.
func NotOneOf[T ~string](field string, value T, known []T) *Error {
	words := make([]string, len(known))
	for i, k := range known {
		words[i] = string(k)
	}
	return InvalidField(field, "%q is not one of %s", value, strings.Join(words, ", "))
}

// MissingObject returns the error for an object that does not exist.
func MissingObject(noun, ref string) *Error { return Errorf(NotFound, "no %s %q", noun, ref) }
