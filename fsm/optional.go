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

// Normalise encodes and decodes a value, so that its row has the same digest before and after a
// snapshot. Without that, an empty list would become nil in the snapshot and change the digest.
func Normalise[T any](tx *Tx, value *T) {
	var normal T
	if tx.Version() >= normalSince && table.Decode(table.MustEncode(value), &normal) == nil {
		*value = normal
	}
}
