package access_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

// Tables are read as directories export them and as people annotate them.
func TestUserImportOfExports(t *testing.T) {
	const (
		head = "name,password,email,groups\n"
		row  = "ada,first secret,a@example.org,Operators;Auditors\n"
		want = `POST /v1/users {"name":"ada","password":"first secret","email":"a@example.org",` +
			`"groups":["Operators","Auditors"]}`
	)

	for name, text := range map[string]string{
		"other headings":     "Username,Password,E-mail,Group\n" + row,
		"PowerShell":         "#TYPE Selected.ADUser\n" + `"SamAccountName","Password","Mail","Groups"` + "\n" + row,
		"comments":           "# by \"IT\", in March; draft\n" + head + "#bob,second secret,,\n" + row + "# end\n",
		"commented headings": "# " + head + row,
		"a title with commas": "Users, March\nname;password;email;groups\n" +
			"ada;first secret;a@example.org;Operators,Auditors",
		"commas in groups": head + `ada,first secret,a@example.org,"Operators, Auditors"`,
		"lines in groups":  head + "ada,first secret,a@example.org,\"Operators\r\nAuditors\"",
	} {
		w := clitest.New(t).On("POST /v1/users", 201, clitest.UserRow)
		w.Stdin = text

		got := w.Run("user", "import", "-")
		posts := slices.DeleteFunc(w.Requests, func(r string) bool { return strings.HasPrefix(r, "GET") })

		if got.Code != 0 || !slices.Equal(posts, []string{want}) {
			t.Errorf("%s: got %+v and %q, want %s", name, got, posts, want)
		}
	}
}

// Commas and # keep their place in the names of groups and in passwords.
func TestUserImportKeepsPunctuation(t *testing.T) {
	w := clitest.New(t).On("POST /v1/users", 201, clitest.UserRow).On("GET /v1/groups/Sales%2CEurope", 200, "{}")
	w.Stdin = "password;name;groups\n#1 secret;ada;Sales,Europe\n"

	got := w.Run("user", "import", "-")
	want := `POST /v1/users {"name":"ada","password":"#1 secret","groups":["Sales,Europe"]}`

	if w.LastRequest() != want {
		t.Errorf("got %+v and %s, want %s", got, w.LastRequest(), want)
	}
}

// A table that could be misread is refused.
func TestUserImportRefusesAmbiguousTables(t *testing.T) {
	for name, text := range map[string]string{
		"users above the headings": "ada,first secret\nname,password\nbob,second secret\n",
		"two names":                "Name,Username,Password\nAda Lovelace,ada,first secret\n",
		"crosses for enabled":      "name,password,enabled\nada,first secret,x\nbob,second secret,\n",
	} {
		w := clitest.New(t)
		w.Stdin = text

		got := w.Run("user", "import", "-")
		if got.Code != usage.ExitUsage || len(w.Requests) > 0 {
			t.Errorf("%s: got %+v and %q, want exit code 2 and no request", name, got, w.Requests)
		}
	}
}
