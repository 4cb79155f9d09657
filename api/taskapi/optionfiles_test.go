package taskapi_test

import (
	"bytes"
	"cmp"
	"os"
	"reflect"
	"regexp"
	"testing"

	"bcm/fsm"
)

// optionFiles has the files that docs/contributing/architecture.md names for a new option of tasks.
var optionFiles = []string{
	"fsm/task_options.go", "fsm/spec/backup.go", "api/model/taskoptions.go", "api/taskapi/options.go",
	"cmd/bcm/cli/task/options.go", "ui/src/features/tasks/draft.ts", "ui/src/features/tasks/TaskOptions.tsx",
	"ui/src/features/tasks/TaskDrawer.tsx",
}

// olderNames has the options that have another name in some of these files.
var olderNames = map[string]string{
	"HookLimit": "CommandTimeout", "Commands": "Command", "Retry": "Attempts", "Bandwidth": "Rate",
}

// Package configapi tests the way of each option through the API and the state. The forms are written by hand.
func TestEachOptionIsInEachFile(t *testing.T) {
	for _, file := range optionFiles {
		text, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}

		text = bytes.ReplaceAll(text, []byte("_"), nil)
		for field := range reflect.TypeFor[fsm.TaskOptions]().Fields() {
			names := field.Name + "|" + cmp.Or(olderNames[field.Name], field.Name)
			if !regexp.MustCompile(`(?i)[.'"](` + names + `)`).Match(text) {
				t.Errorf("%s lacks the option %s", file, field.Name)
			}
		}
	}
}
