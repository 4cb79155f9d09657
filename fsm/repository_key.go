package fsm

import "slices"

// MaxKeyBytes bounds a key file, which has about 1 KB.
const MaxKeyBytes = 8 << 10

// KeyProblem is what is wrong with the key file of a repository on a storage.
type KeyProblem string

// The problems of key files.
const (
	// KeyMissing: the storage has no usable key file, and the cluster remembers none.
	KeyMissing KeyProblem = "missing"
	// KeyBypassed: the remembered key opens the data, but the storage has another key file or refuses it.
	KeyBypassed KeyProblem = "bypassed"
	// KeyForeign: the storage has indexes that the repository's key doesn't open.
	KeyForeign KeyProblem = "foreign"
)

// KeyProblems lists all problems of key files.
var KeyProblems = []KeyProblem{KeyMissing, KeyBypassed, KeyForeign}

// KeyFault is the problem that the last run on a storage has found with the key of a repository.
type KeyFault struct {
	Storage string     `cbor:"storage"`
	Problem KeyProblem `cbor:"problem"`
}

// KeyProblemOn returns what is wrong with the key on a storage, "" if nothing is known to be.
func (r *Repository) KeyProblemOn(storage string) KeyProblem {
	for _, f := range r.KeyFaults {
		if f.Storage == storage {
			return f.Problem
		}
	}

	return ""
}

// CurrentKeyFaults returns the faults on the storages that still have the repository.
func (r *Repository) CurrentKeyFaults() []KeyFault {
	return slices.DeleteFunc(slices.Clone(r.KeyFaults), func(f KeyFault) bool {
		return !slices.Contains(r.Storages, f.Storage)
	})
}
