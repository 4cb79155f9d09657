package access_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestServerFlag(t *testing.T) {
	for flags, want := range map[string]string{
		`update --server=a --server=b=X,"Y,Z"`: `{"servers":[{"server":"a"},{"groups":["X","Y,Z"],"server":"b"}]}`,
		"update --server=* --server=b=":        `{"servers":[{"server":"*"},{"groups":[],"server":"b"}]}`,
		"update --server=":                     `{"servers":[]}`,
		"disable --server=a":                   `{"accounts":[{"enabled":false,"server":"a"}]}`,
		"enable --server=":                     `{"accounts":[{"enabled":true,"server":""}]}`,
		"update --server= --server=a":          "",
		"update --server=a=X,":                 "",
	} {
		w := clitest.New(t).On("PATCH /v1/users/ada", 200, clitest.UserRow)
		got := w.Run(strings.Fields("user " + flags + " ada")...)

		if (got.Code == usage.ExitUsage) != (want == "") || !strings.Contains(strings.Join(w.Requests, "\n"), want) {
			t.Errorf("%s: got %+v after %q, want the body %q", flags, got, w.Requests, want)
		}
	}
}

func TestCommandsNameWhatTheyCannotReach(t *testing.T) {
	const ada = `{"name":"ada","enabled":true,"servers":[{"server":"*"}],"pending":["b","c"],"accounts":[
		{"server":"a","name":"ada","state":"linked","enabled":true,"unended":"it is standalone"},
		{"server":"b","name":"ADA","state":"unlinked","enabled":true,"managed":true,"blocks":true,
			"unended":"it is not linked"},
		{"server":"c","name":"ada","state":"unknown","managed":true,"reason":"no list","unended":"no list"}]}`

	for _, tt := range []struct {
		line     string
		code     int
		warnings []string
	}{
		{"user enable ada", 0, []string{"no account on b, which has its own ADA", "not in effect on c"}},
		{"user remove ada --yes", 3, []string{"ada still works on a", "ADA still works on b", "may still work on c"}},
	} {
		w := clitest.New(t).On("GET /v1/users/ada", 200, ada).On("PATCH /v1/users/ada", 200, ada)
		got := w.On("DELETE /v1/users/ada", 204, "").Run(strings.Fields(tt.line)...)

		if got.Code != tt.code || strings.Count(got.Err, "warning") != len(tt.warnings) {
			t.Errorf("%s: got %+v, want exit code %d and %d warnings", tt.line, got, tt.code, len(tt.warnings))
		}

		for _, text := range tt.warnings {
			if !strings.Contains(got.Err, text) {
				t.Errorf("%s: got %q, want %q", tt.line, got.Err, text)
			}
		}
	}
}
