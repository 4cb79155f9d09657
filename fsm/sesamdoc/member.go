package sesamdoc

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm"
)

// Levels has the servers' names of the backup levels.
var Levels = map[fsm.Level]string{fsm.Full: "FULL", fsm.Incremental: "INCR", fsm.Differential: "DIFF", fsm.Copy: "COPY"}

// LevelOf returns the level for a result of [Object.Level], or "" if it is unknown.
func LevelOf(letter string) fsm.Level {
	for level, name := range Levels {
		if name[:1] == letter {
			return level
		}
	}

	return ""
}

// essential has the members that decide what is backed up, when and where to. Only these are compared, because a
// server may change others by itself.
var essential = map[fsm.RemoteKind][]string{
	fsm.ServerClient: {"permit", "accessMode"},
	fsm.ServerTask:   {"exec", "source", "exclude", "type", "backupOptions"},
	fsm.ServerEvent:  {"exec", "scheduleName", "fdiType", "mediaPool"},
	fsm.ServerSchedule: {
		"exec", "pBase", "pCount", "pSubCount", "mo", "tu", "we", "th", "fr", "sa", "su",
		"startDate", "startTime", "endDate", "endTime", "duration", "lifeTime",
	},
}

// Essence returns the essential members that an object has, in a form that is alike on all servers.
func (o Object) Essence(kind fsm.RemoteKind) map[string]string {
	values := make(map[string]string)
	for _, member := range essential[kind] {
		if _, ok := o[member]; ok {
			values[member] = o.Normal(member)
		}
	}

	return values
}

// Normal returns a member in a form that is alike on all servers.
func (o Object) Normal(member string) string {
	switch text := o.Name(member); {
	case member == "fdiType":
		return o.Level()
	case member == "exec" || member == "permit":
		return strconv.FormatBool(o.Bool(member, true))
	case member == "pBase": // a guess: releases may differ in this prefix
		return strings.TrimPrefix(strings.ToUpper(text), "P_")
	case text == "0" || text == "false":
		return ""
	default:
		return text
	}
}

// Lacks returns the essential members of wanted for which the object has another value.
func (o Object) Lacks(kind fsm.RemoteKind, wanted Object) []string {
	return slices.DeleteFunc(slices.Clone(essential[kind]), func(member string) bool {
		_, isWanted := wanted[member]
		return !isWanted || o.Normal(member) == wanted.Normal(member)
	})
}

// local has the members that only make sense on one server, and the references that the writer sets.
var local = []string{
	"id", "name", "mtime", "ctime", "muser", "resultsSts", "accessState", "groupName",
	"location", "locationId", "parent", "parentId", "client", "clientId", "object",
}

// named has the members that refer to something by a name that all servers understand, or that a move translates.
var named = []string{"type", "operSystem", "fdiType", "accessMode", "pBase", "scheduleName", "mediaPool"}

// further has the members that a copy gets besides the essential ones.
var further = map[fsm.RemoteKind][]string{
	fsm.ServerLocation: {"contact", "describe", "usercomment"},
	fsm.ServerClient:   {"operSystem", "vmServerType", "vmName", "accessOptions", "macAddress", "usercomment"},
	fsm.ServerTask:     {"restoreOptions", "comment", "usercomment"},
	fsm.ServerEvent:    {"priority", "usercomment"},
	fsm.ServerSchedule: {"absFlag", "cycFlag", "usercomment"},
}

// flags has the members of an event that the writer sets, or that keep the event from being copied.
var flags = []string{"grpFlag", "suppress"}

// Known returns the members of a portable object that bcm understands, and the names of the others that have a value.
// Those might mean something else on another server, or for another kind of object.
func (o Object) Known(kind fsm.RemoteKind) (known Object, unknown []string) {
	known = make(Object)
	for _, member := range fsm.Without(slices.Sorted(maps.Keys(o)), flags) {
		switch {
		case slices.Contains(essential[kind], member), slices.Contains(further[kind], member):
			known[member] = o[member]
		case o[member] != nil && o[member] != "":
			unknown = append(unknown, member)
		}
	}

	return known, unknown
}

// Portable returns the members that can be sent to another server. references has those that hold the id of another
// object, which would mean something else there.
func (o Object) Portable() (portable Object, references []string) {
	portable = make(Object)
	for _, member := range fsm.Without(slices.Sorted(maps.Keys(o)), local) {
		switch inner := maps.Clone(o.Object(member)); {
		case inner != nil && slices.Contains(named, member):
			delete(inner, "id")
			portable[member] = map[string]any(inner)
		case inner.Text("id") != "", strings.HasSuffix(member, "Id") && o.Text(member) != "":
			references = append(references, member)
		default:
			portable[member] = o[member]
		}
	}

	return portable, references
}
