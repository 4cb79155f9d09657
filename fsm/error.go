package fsm

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"bcm/fsm/errcode"
)

// The types of errors are defined in package errcode, which the client of the API shares.
type (
	// Code is the kind of an [Error].
	Code = errcode.Code
	// Error is an error that reaches the client unchanged.
	Error = errcode.Error
	// FieldError names one bad field of a request.
	FieldError = errcode.FieldError
	// ObjectRef names an object that an error or an event is about.
	ObjectRef = errcode.ObjectRef
)

// The codes of errors. Package errcode says what a client should do after each.
const (
	Invalid          = errcode.Invalid
	NotFound         = errcode.NotFound
	Conflict         = errcode.Conflict
	Precondition     = errcode.Precondition
	Denied           = errcode.Denied
	Unauthorized     = errcode.Unauthorized
	NeedsFactor      = errcode.NeedsFactor
	Mismatch         = errcode.Mismatch
	Unavailable      = errcode.Unavailable
	NoRoom           = errcode.NoRoom
	OutcomeUnknown   = errcode.OutcomeUnknown
	ApprovalRequired = errcode.ApprovalRequired
	Exhausted        = errcode.Exhausted
	Internal         = errcode.Internal
)

// CodeOf returns the code of err: [Internal] when it has none, "" for nil.
func CodeOf(err error) Code { return errcode.Of(err) }

// Errorf returns an [Error] of the given code.
func Errorf(code Code, format string, args ...any) *Error {
	e := &Error{Code: code, Message: fmt.Sprintf(format, args...)}
	for _, arg := range args {
		name, _ := arg.(string)
		switch arg := arg.(type) {
		case ObjectRef:
			name, e.Mentions = arg.Name, append(e.Mentions, arg)
		case Refs:
			name, e.Mentions = arg.String(), append(e.Mentions, arg...)
		}

		if name != "" && len(name) <= maxNameInError && utf8.ValidString(name) {
			e.Names = append(e.Names, name)
		}
	}

	return e
}

const maxNameInError = 255

// InvalidField returns the error for a field with a bad value.
func InvalidField(field, format string, args ...any) *Error {
	e := Errorf(Invalid, format, args...)
	e.Fields = []FieldError{{Field: field, Message: e.Message}}
	e.Message = field + ": " + e.Message

	return e
}

// TakenField returns the error for a value that is already in use.
func TakenField(field, format string, args ...any) *Error {
	e := Errorf(Conflict, format, args...)
	e.Fields = []FieldError{{Field: field, Message: e.Message}}

	return e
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
func MissingObject(noun, ref string) *Error {
	return Errorf(NotFound, "no %s %q", noun, ref).Lacking(noun, ref)
}

// UnknownField returns the error for a field that names an object that does not exist.
func UnknownField(field, noun, ref string) *Error {
	return InvalidField(field, "no %s %q", noun, ref).Lacking(noun, ref)
}
