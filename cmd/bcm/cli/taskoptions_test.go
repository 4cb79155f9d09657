package cli_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
)

// taskOptions has flags for each stored option, and what "task show" then prints.
var taskOptions = []struct{ field, flags, shown string }{
	{"Labels", "--label floor=third", "floor=third"},
	{"Priority", "--priority 37", "37"},
	{"MaxRuntime", "--max-runtime 7h", "7h"},
	{"Retry.Attempts", "--retry 23 --retry-pause 1m", "23"},
	{"Retry.Pause", "--retry 23 --retry-pause 11m", "11m"},
	{"Bandwidth", "--limit 13MiB", "13.0 MiB"},
	{"Pre", "--pre /bin/prepare", "/bin/prepare"},
	{"Post", "--post /bin/tidy", "/bin/tidy"},
	{"HookLimit", "--command-timeout 17m", "17m"},
	{"Commands.User", "--command-user oracle", "oracle"},
	{"Commands.Secrets", "--secret-file WALLET=-", "WALLET"},
	{"MaxAge", "--max-age 19h", "19h"},
	{"Readers", "--readers auto", "auto"},
	{"MaxReads", "--max-reads 41", "41"},
	{"Drill.Script", "--drill-check check-sqlite", "check-sqlite"},
	{"Drill.Node", "--drill-node manager-1", "manager-1"},
	{"Drill.Timeout", "--drill-timeout 43m", "43m"},
}

// optionsOf returns the fields of a struct and of those in it, by their paths.
func optionsOf(value reflect.Value, prefix string, into map[string]any) map[string]any {
	for field, inner := range value.Fields() {
		if inner.Kind() == reflect.Struct {
			optionsOf(inner, prefix+field.Name+".", into)
		} else {
			into[prefix+field.Name] = inner.Interface()
		}
	}

	return into
}

// The test of the console's form is ui/test/taskOptions.test.tsx, and that of the grid file is in api/configapi.
func TestEachOptionOfTasksHasAFlagAndIsShown(t *testing.T) {
	w, s := newTaskHarness(t)
	stored := func(options fsm.TaskOptions) map[string]any {
		return optionsOf(reflect.ValueOf(options), "", map[string]any{})
	}

	w.Run("task", "update", "t", "--retry", "2") // sets a pause, too

	covered := []string{"Drill.AvoidsManagers"} // follows from the rights of the user
	for _, option := range taskOptions {
		before, shownBefore := stored(s.task().TaskOptions), w.Run("task", "show", "t").Out
		got := w.Run(strings.Fields("task update t " + option.flags)...)
		after, shownAfter := stored(s.task().TaskOptions), w.Run("task", "show", "t").Out

		for field := range after {
			if hasChanged := !reflect.DeepEqual(before[field], after[field]); hasChanged != (field == option.field) {
				t.Errorf("%s: got %s = %v after %v: %s", option.flags, field, after[field], before[field], got.Err)
			}
		}
		if strings.Count(shownAfter, option.shown) <= strings.Count(shownBefore, option.shown) {
			t.Errorf("%s: got no further %q in:\n%s", option.flags, option.shown, shownAfter)
		}

		covered = append(covered, option.field)
	}

	for field := range stored(fsm.TaskOptions{}) {
		if !slices.Contains(covered, field) {
			t.Errorf("the option %s has no flag in taskOptions", field)
		}
	}
}
