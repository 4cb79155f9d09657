package fsm

// Opt is an optional field of a change; nil keeps the current value.
type Opt[T any] = *T

// ValueOf returns the value of an optional field, the zero value when it has none.
func ValueOf[T any](o Opt[T]) (value T) {
	SetIfGiven(&value, o)
	return value
}

// SetIfGiven assigns the new value to *to, if there is one.
func SetIfGiven[T any](to *T, from Opt[T]) {
	if from != nil {
		*to = *from
	}
}
