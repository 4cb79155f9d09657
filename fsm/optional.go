package fsm

import "bcm/fsm/table"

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

// normalSince is the first version of the stored formats in which [Normalise] has an effect.
const normalSince = 9

// Normalise gives a value the form in which a snapshot would return it. A struct with an empty list is
// stored, but comes back without the list and is then left out. So its row would have another digest on
// a manager that has restarted.
func Normalise[T any](tx *Tx, value *T) {
	var normal T
	if tx.Version() >= normalSince && table.Decode(table.MustEncode(value), &normal) == nil {
		*value = normal
	}
}
