package errcode

import (
	"errors"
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

	// Missing is the object that doesn't exist, with its noun in the singular, if that is the error.
	Missing ObjectRef `cbor:"missing,omitzero" since:"14"`
	// Names has the texts that were put into the message. Access lists may hide the objects with those names.
	Names []string `cbor:"names,omitempty" since:"14"`
	// Mentions has the objects that were put into the message; see [ObjectRef.String].
	Mentions []ObjectRef `cbor:"mentions,omitempty" since:"16"`
}

// FieldError names one bad field of a request.
type FieldError struct {
	Field   string `cbor:"field" json:"field"`
	Message string `cbor:"message" json:"message"`
}

func (e *Error) Error() string { return e.Message }

// Mentioning records objects that the message names within a longer argument.
func (e *Error) Mentioning(objects ...ObjectRef) *Error {
	e.Mentions = append(e.Mentions, objects...)
	return e
}

// Lacking records that the error is about an object that doesn't exist.
func (e *Error) Lacking(noun, ref string) *Error {
	e.Missing = ObjectRef{Noun: noun, Name: strings.ToValidUTF8(ref, "")}
	e.Names = nil
	e.Mentions = nil
	return e
}

// NotDone reports whether the request certainly had no effect and is not at fault. It may
// succeed later, or on another manager.
func (c Code) NotDone() bool { return c == Unavailable || c == NoRoom }

// Of returns the code of err: [Internal] when it has none, "" for nil.
func Of(err error) Code {
	if err == nil {
		return ""
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}

	return Internal
}

// ObjectRef names an object that an error or an event is about.
type ObjectRef struct {
	Noun string `cbor:"noun"` // the name of its table: "nodes"
	ID   string `cbor:"id"`
	Name string `cbor:"name,omitempty"`
}

// String returns the name.
func (o ObjectRef) String() string { return o.Name }
