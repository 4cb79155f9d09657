package machine

import (
	"reflect"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
)

// kinds is the closed list of commands.
var kinds = slices.Concat(command.Kinds, approvalCommands)

// The kinds by name and by the type of their command.
var (
	kindsByName = indexKinds(func(k fsm.CommandKind) string { return k.Name })
	kindsByType = indexKinds(func(k fsm.CommandKind) reflect.Type { return reflect.TypeOf(k.New()) })
)

func indexKinds[K comparable](key func(fsm.CommandKind) K) map[K]fsm.CommandKind {
	m := make(map[K]fsm.CommandKind, len(kinds))
	for _, k := range kinds {
		m[key(k)] = k
	}
	return m
}

// AllKinds returns all commands.
func AllKinds() []fsm.CommandKind { return slices.Clone(kinds) }

// NameOfCommand returns the name of a command's kind.
func NameOfCommand(cmd fsm.Command) string { return kindsByType[reflect.TypeOf(cmd)].Name }
