package fsm

import (
	"errors"
	"slices"
	"strings"
)

// damageErrors are the words with which programs of all versions report missing or damaged data.
var damageErrors = []string{
	"repository damaged", "no repository in the namespace", "wrong repository password", "not found: snapshot",
	"the storage has no data of this repository",
}

// NamesDamage reports whether the text of an error says that stored data is missing or damaged.
func NamesDamage(text string) bool {
	return slices.ContainsFunc(damageErrors, func(words string) bool { return strings.Contains(text, words) })
}

// FoundDamage reports whether the run has failed because stored data is missing or damaged. Commands
// depend on the answer, so the words may change only with the version of the stored formats.
func (r *Run) FoundDamage() bool { return r.Status == Failed && NamesDamage(r.Error) }

// ErrDamaged says that data of a repository is missing or damaged.
var ErrDamaged = errors.New("repository damaged")
