package sesam

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

// contentFeatures judge the rows that were read. They make no calls.
var contentFeatures = []feature{
	{"complete-lists", "bcm overlooks objects; give the account all rights", (*checker).checkReferences, nil},
	{"group-members", "tasks that a group starts count as unscheduled",
		(*checker).checkMembers, []string{fsm.CanEvents}},
	{"event-pools", "bcm server run may choose a pool with another retention",
		(*checker).checkEventPools, []string{fsm.CanEvents}},
	{"schedule-times", "the tasks of the others count as unscheduled; give them a --max-age",
		(*checker).checkScheduleTimes, []string{fsm.CanSchedules}},
	{"datastore-space", "the others raise no alert when they are full",
		(*checker).checkSpace, []string{fsm.CanDatastores}},
	{"acl-entries", "bcm can't compare the others with its own", func(k *checker, _ context.Context) finding {
		return k.aclValues.judge(needAll, "access lists", "have readable entries")
	}, nil},
	{"hidden-secrets", "users of the server's API can read them", func(k *checker, _ context.Context) finding {
		return k.secrets.judge(needAll, "credentials", "hide their secret")
	}, nil},
}

// sample notes the facts of a row that its reader doesn't keep.
func (k *checker) sample(resource string, o rest.Object, seen *sesamcheck.CheckedList) {
	switch resource {
	case "backups":
		k.sampleResult(o)
	case "backupgroups":
		k.taskGroups[o.Text("name")] = true
	case "credentials":
		k.secrets.count(strings.Trim(o.Text("secret"), "*") == "")
	case "acls":
		var entries []aclEntry
		k.aclValues.count(json.Unmarshal([]byte(o.Text("value")), &entries) == nil)
		k.usesDao = k.usesDao || strings.HasSuffix(o.Text("origin"), daoSuffix)

		for _, e := range entries {
			for _, side := range []string{"allow", "deny"} {
				if permission.MatchString(e.Permissions[side]) {
					note(seen.Values, side, e.Permissions[side])
				}
			}
		}
	}
}

// checkReferences finds lists that lack an object to which another list refers.
func (k *checker) checkReferences(context.Context) finding {
	var references tally
	incomplete := make(map[string]bool)
	refer := func(kind fsm.RemoteKind, names ...string) {
		objects, wasRead := k.state.objects[kind]
		if !wasRead {
			return
		}

		for _, name := range names {
			_, found := slices.BinarySearchFunc(objects, name, func(o fsm.Observed, name string) int {
				return strings.Compare(o.Name, name)
			})
			if references.count(found); !found {
				incomplete[listOf(kind).capability] = true
			}
		}
	}

	for _, user := range k.state.objects[fsm.ServerUser] {
		refer(fsm.ServerGroup, user.Facts.Groups...)
	}

	for _, task := range k.state.objects[fsm.ServerTask] {
		refer(fsm.ServerClient, task.Parent)
		refer(fsm.ServerSchedule, task.Schedules...)
	}

	refer(fsm.ServerTask, slices.Collect(maps.Keys(k.state.events.groups))...)
	for object := range k.state.events.ofTask {
		if !k.taskGroups[object] {
			refer(fsm.ServerTask, object)
		}
	}

	if len(incomplete) > 0 {
		return fails("other lists name %s that are not listed",
			strings.Join(slices.Sorted(maps.Keys(incomplete)), ", "))
	}

	return references.judge(needAll, "references", "lead to a listed object")
}

func (k *checker) checkMembers(context.Context) finding {
	filled := make(map[string]bool)
	for _, groups := range k.state.events.groups {
		for _, group := range groups {
			filled[group] = true
		}
	}

	var groups tally
	for object := range k.state.events.ofGroup {
		if k.taskGroups[object] {
			groups.count(filled[object])
		}
	}

	return groups.judge(needMost, "scheduled task groups", "have members")
}

func (k *checker) checkEventPools(context.Context) finding {
	var all tally
	for _, e := range k.state.events.all {
		all.count(e.level != "" && e.pool != "")
	}

	return all.judge(needMost, "events", "have a level and a pool")
}

func (k *checker) checkScheduleTimes(context.Context) finding {
	var schedules tally
	for _, s := range k.state.objects[fsm.ServerSchedule] {
		if s.Facts.Enabled {
			schedules.count(s.Calendar != nil || s.Period > 0)
		}
	}

	return schedules.judge(needAll, "enabled schedules", "have times or a period")
}

func (k *checker) checkSpace(context.Context) finding {
	const smallest, largest = 1 << 20, 1 << 58 // other sizes have another unit

	var stores tally
	for _, s := range k.state.objects[fsm.ServerDatastore] {
		stores.count(s.Total >= smallest && s.Total <= largest)
	}

	return stores.judge(needAll, "datastores", "have a plausible size")
}
