package machine

import (
	"reflect"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/bucketcmd"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/command/notifycmd"
	"bcm/fsm/command/partcmd"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/command/tokencmd"
)

// kinds is the closed list of commands. Their names never change, and their meaning changes only
// with the active version.
var kinds = slices.Concat(
	accesscmd.Kinds,
	bucketcmd.Kinds,
	catalogcmd.Kinds,
	certcmd.Kinds,
	clustercmd.Kinds,
	gridcmd.Kinds,
	jobcmd.Kinds,
	notifycmd.Kinds,
	partcmd.Kinds,
	sesamcmd.Kinds,
	tokencmd.Kinds,
	approvalCommands,
)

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
