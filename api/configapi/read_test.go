package configapi_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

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
		"many values":      {"tasks: [" + strings.Repeat("a,", 600_000) + "]", "more than 500000 lines and list items"},
		"many keys":        {repeated("k%d: 1\n", 90_000), "more than 40000 keys"},
		"shared keys":      {"a: &a {" + repeated("k%d: 1,", 9000) + "}\nb: [*a, *a, *a, *a]", "expand to more"},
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

func TestFileIsNotReadForAUserWhoMayChangeNothing(t *testing.T) {
	env := smallGrid(t)
	rita := env.Want(t, 201, "POST", "/v1/users",
		`{"name":"rita","password":"quiet-Harbour-42-lantern","groups":["Auditors"]}`)

	r := httptest.NewRequest("POST", "/v1/config/apply", iotest.ErrReader(errors.New("the body was read")))
	r.Header.Set("Authorization", "Bearer "+env.SpeaksFor(t, rita["id"].(string)))

	rec := httptest.NewRecorder()
	env.API.Handler().ServeHTTP(rec, r)
	if rec.Code != 403 {
		t.Errorf("got status %d, want 403: %s", rec.Code, rec.Body)
	}
}

func manyTasks(count int) string {
	return "tasks:\n" + repeated(`  - name: task-%d
    client: a
    source:
      paths: [/srv/www/site-%[1]d, /etc/nginx]
      exclude: ['*.tmp', node_modules]
    retention:
      daily: 14
      monthly: 12
    labels:
      team: shop
`, count)
}

func TestFileWithTenThousandTasks(t *testing.T) {
	plan := apply(t, smallGrid(t), configapi.ApplyInput{YAML: manyTasks(10_000), Confirmation: dryRun})
	if len(plan.Changes) != 10_000 {
		t.Errorf("got %d changes, want 10,000", len(plan.Changes))
	}
}

func TestWorkEndsWhenTheCallerHasGone(t *testing.T) {
	env := smallGrid(t)
	body := resttest.JSONOf(t, configapi.ApplyInput{YAML: manyTasks(5), Confirmation: dryRun})

	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	r := httptest.NewRequestWithContext(ctx, "POST", "/v1/config/apply", strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+env.Login(t, "admin", resttest.AdminPassword))

	rec := httptest.NewRecorder()
	env.API.Handler().ServeHTTP(rec, r)
	if !strings.Contains(rec.Body.String(), "the request was cancelled") {
		t.Errorf("got status %d and %s, want an early end", rec.Code, rec.Body)
	}
}
