package sesam

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

const unprotected = "no client of the server counts as protected"

// listChecks has what a check knows about each of the [lists].
var listChecks = map[string]struct {
	consequence string
	members     string // without these, the reader takes defaults that may be wrong
	neverEmpty  bool
}{
	fsm.CanGroups:         {"groups are not synchronised", "id enabled", true},
	fsm.CanUsers:          {"users are not synchronised: disabled users can still log in", "id enabled groups", true},
	fsm.CanExternalGroups: {"groups of directories are not synchronised", "id enabled", false},
	fsm.CanCredentials:    {"credentials of directories are not synchronised", "id type", false},
	fsm.CanClients:        {"bcm can't show or judge the server's clients", "id", true},
	fsm.CanTasks:          {"bcm can't judge or start the server's tasks", "exec", false},
	fsm.CanEvents:         {unprotected, "", false},
	fsm.CanSchedules:      {"bcm doesn't know when tasks are due", "exec", false},
	fsm.CanDatastores:     {"a full datastore raises no alert", "", false},
	fsm.CanACLs:           {"access lists are not synchronised", "id", false},
	fsm.CanResults:        {unprotected, "", false},
	fsm.CanLocations:      {"bcm can't change or move the server's clients", "id", true},
	fsm.CanPools:          {"bcm can't change or move clients, nor start tasks that use several pools", "eol", false},
	fsm.CanCommandEvents:  {"a move doesn't name the command events that stay behind", "", false},
}

func listFeatures() (all []feature) {
	for _, l := range lists {
		check := func(k *checker, ctx context.Context) finding { return k.checkList(ctx, l) }
		all = append(all, feature{l.capability, listChecks[l.capability].consequence, check, nil})
	}

	return all
}

// checkList reads a list as the monitor does.
func (k *checker) checkList(ctx context.Context, l list) finding {
	seen := &sesamcheck.CheckedList{Fields: make(map[string][]string), Values: make(map[string][]string)}
	meter := rest.MeterOf(ctx)
	meter.OnRow = func(o rest.Object) {
		if meter.Calls == 1 { // further calls read other lists
			noteShape(seen, o)
		}
		k.sample(strings.TrimPrefix(meter.Path, rest.PathV2), o, seen)
	}

	err := k.state.read(ctx, k.Client, l)
	seen.Status, seen.Bytes = meter.Status, meter.Bytes
	seen.Rows, seen.Understood = meter.Rows, meter.Rows-meter.Skipped

	f := judgeList(l, seen, err)
	f.List = seen
	return f
}

func judgeList(l list, seen *sesamcheck.CheckedList, err error) finding {
	expected := listChecks[l.capability]
	missing := slices.DeleteFunc(strings.Fields(expected.members), func(m string) bool { return seen.Fields[m] != nil })
	rows := tally{seen.Understood, seen.Rows}
	isCut := errors.Is(err, rest.ErrMaxBytes) || errors.Is(err, context.DeadlineExceeded)

	switch {
	case isCut && seen.Rows > 0:
		return rows.judge(needMost, "rows", "understood; the rest is too long for a check")
	case errors.Is(err, errNotUnderstood) && seen.Understood < seen.Rows:
		return rows.judge(needAll, "rows", "understood")
	case err != nil:
		return failure(err)
	case seen.Rows == 0 && expected.neverEmpty:
		return fails("the list is empty, although every server has some")
	case seen.Rows == 0:
		return notTried("the list is empty")
	case len(missing) > 0:
		return fails("its rows lack the fields: %s", strings.Join(missing, ", "))
	}

	return rows.judge(needMost, "rows", "understood")
}

// A report has only names of fields, and values that look like constants.
var (
	fieldName  = regexp.MustCompile(`^[A-Za-z_]\w{0,39}$`)
	constant   = regexp.MustCompile(`^(\w|[A-Z_]{2,24})$`)
	permission = regexp.MustCompile(`^[A-Za-z-]{4}$`)
	enumerated = []string{"state", "resultsSts", "status", "fdiType", "backupLevel", "pBase", "subtaskFlag"}
)

func noteShape(seen *sesamcheck.CheckedList, o rest.Object) {
	for name, value := range o {
		if seen.Fields[name] != nil || fieldName.MatchString(name) {
			note(seen.Fields, name, jsonTypeOf(value))
		}
	}

	for _, name := range enumerated {
		if value := o.Name(name); constant.MatchString(value) {
			note(seen.Values, name, value)
		}
	}
}

// note adds a value to one of several sorted sets of limited size.
func note(sets map[string][]string, name, value string) {
	const maxSets, maxValues = 300, 30

	i, found := slices.BinarySearch(sets[name], value)
	if !found && len(sets) < maxSets && len(sets[name]) < maxValues {
		sets[name] = slices.Insert(sets[name], i, value)
	}
}

func jsonTypeOf(value any) string {
	switch value.(type) {
	case nil:
		return "null"
	case bool:
		return "boolean"
	case float64:
		return "number"
	case string:
		return "string"
	case []any:
		return "array"
	}

	return "object"
}
