package configapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/configapi"
	"bcm/api/resttest"
)

// repeated joins copies of a format, each with its number.
func repeated(format string, count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, format, i)
	}

	return text.String()
}

func TestFileThatExpandsIsRefused(t *testing.T) {
	sharing := func(source string, tasks int) string {
		return "tasks:\n- {name: t, client: a, source: &s {paths: [" + source + "]}}\n" +
			repeated("- {name: t%d, client: a, source: *s}\n", tasks)
	}

	doubling := "a0: &a0 [x, x]\n"
	for i := range 80 {
		doubling += fmt.Sprintf("a%d: &a%[1]d {<<: [*a%d, *a%[2]d]}\n", i+1, i)
	}

	env := smallGrid(t)
	for name, c := range map[string]struct{ file, says string }{
		"a long list":      {sharing(repeated("/p%d,", 20_000), 15_000), "expand to more than 16"},
		"a long text":      {sharing("/"+strings.Repeat("p", 400_000), 15_000), "expand to more than 16"},
		"merges of merges": {doubling, "expand to more than 16"},
		"a circle":         {"tasks: &all [*all]", "a part of its own value"},
		"a repeated key":   {strings.Repeat("tasks: []\n", 90_000), `line 3: the key "tasks" appears`},
	} {
		in := configapi.ApplyInput{YAML: c.file, Confirmation: dryRun}
		got := fmt.Sprint(env.Want(t, 422, "POST", "/v1/config/apply", resttest.JSONOf(t, in))["detail"])
		if !strings.Contains(got, c.says) {
			t.Errorf("%s: got %.200q, want %q", name, got, c.says)
		}
	}

	apply(t, env, configapi.ApplyInput{YAML: sharing(repeated("/p%d,", 20), 30)})
}
