package access_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestUserExplainDenied(t *testing.T) {
	w := clitest.New(t).On("GET /v1/access/explain", 200, `{"allowed":false,"text":"ada lacks it"}`)
	got := w.Run("user", "explain", "ada", "cluster:write")
	if got.Code != usage.ExitUnmet || !strings.Contains(got.Err, "ada lacks it") {
		t.Errorf("got %+v, want exit code %d and %q in the message", got, usage.ExitUnmet, "ada lacks it")
	}
	if got.Out != "" {
		t.Errorf("got %+v, want no output", got)
	}
}

func TestUserPasswd(t *testing.T) {
	w := clitest.New(t).On("POST /v1/me/password", 204, "")
	w.Terminal = true
	w.Secrets = []string{"old one", "a new secret", "a new secret"}
	got := w.Run("user", "passwd")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}

	wantRequest := `POST /v1/me/password {"new_password":"a new secret","old_password":"old one"}`
	if w.Requests[0] != wantRequest {
		t.Errorf("got %q, want the first request %q", w.Requests, wantRequest)
	}

	w.Terminal = false
	if got := w.Run("user", "passwd", "--old-password-file", "-", "--password-file", "-"); got.Code != usage.ExitUsage {
		t.Errorf("both from standard input: got %+v, want exit code %d", got, usage.ExitUsage)
	}
	if got := w.Run("user", "passwd"); got.Code != usage.ExitUsage {
		t.Errorf("without a terminal: got %+v, want exit code %d", got, usage.ExitUsage)
	}
}

func TestUserImport(t *testing.T) {
	w := clitest.New(t).On("POST /v1/users", 201, clitest.UserRow)
	file := filepath.Join(t.TempDir(), "users")
	load := func(text string) clitest.Result {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		w.Requests = nil
		return w.Run("user", "import", file)
	}

	got := load("\xef\xbb\xbfname,password,groups,enabled\nada,first secret,Operators; Auditors,\n" +
		"bob,second secret,,false\n")
	slices.Sort(w.Requests) // created concurrently, so in any order

	if got.Code != 0 {
		t.Errorf("CSV: got %+v, want exit code 0", got)
	}
	if want := "line 2: user ada is created\nline 3: user bob is created\n"; got.Out != want {
		t.Errorf("CSV: got %+v, want the output %q", got, want)
	}
	if len(w.Requests) != 2 {
		t.Fatalf("CSV: got %q, want 2 requests", w.Requests)
	}

	wantRequest := `POST /v1/users {"name":"ada","password":"first secret","groups":["Operators","Auditors"]}`
	if w.Requests[0] != wantRequest {
		t.Errorf("CSV: got %q, want the first request %q", w.Requests, wantRequest)
	}

	wantSecondRequest := `POST /v1/users {"name":"bob","password":"second secret","groups":[],"enabled":false}`
	if w.Requests[1] != wantSecondRequest {
		t.Errorf("CSV: got %q, want the second request %q", w.Requests, wantSecondRequest)
	}

	utf16 := []byte{0xff, 0xfe}
	for _, r := range "Name\tPassword\tFull name\tEnabled\t\r\n" +
		"ada\tfirst secret\tAda M\u00fcller\tTRUE\t\r\n\t\t\t\t\r\n" {
		utf16 = append(utf16, byte(r), byte(r>>8))
	}

	for name, text := range map[string]string{
		"a German spreadsheet": "\xef\xbb\xbfName;Password;Full name;Enabled;\r\n" +
			"ada;first secret;Ada M\u00fcller;TRUE;\r\n;;;;\r\n",
		"Unicode text": string(utf16),
	} {
		got := load(text)
		if got.Code != 0 {
			t.Errorf("%s: got %+v, want exit code 0", name, got)
		}
		if len(w.Requests) != 1 {
			t.Fatalf("%s: got %q, want 1 request", name, w.Requests)
		}

		wantRequest := `POST /v1/users {"name":"ada","password":"first ` +
			`secret","full_name":"Ada Müller","groups":[],"enabled":true}`
		if w.Requests[0] != wantRequest {
			t.Errorf("%s: got %q, want the first request %q", name, w.Requests, wantRequest)
		}
	}

	got = load("{\"name\":\"ada\",\"password\":\"first secret\"}\n\n" +
		"{\"name\":\"bob\",\"password\":\"second secret\",\"email\":\"b@x\"}\n")
	if got.Code != 0 {
		t.Errorf("JSON: got %+v, want exit code 0", got)
	}
	if want := "line 1: user ada is created\nline 3: user bob is created\n"; got.Out != want {
		t.Errorf("JSON: got %+v, want the output %q", got, want)
	}

	for name, text := range map[string]string{
		"nothing":          "",
		"a head alone":     "name,password\n",
		"an unknown name":  "name,pasword\nada,first secret\n",
		"a short row":      "name,password\nada\n",
		"no password":      "name,password\nada,first secret\nbob,\n",
		"an odd truth":     "name,password,enabled\nada,first secret,maybe\n",
		"an unknown field": `{"name":"ada","password":"first secret","grups":[]}`,
		"no object":        "{\"name\":\"ada\",\"password\":\"first secret\"}\n[1]\n",
		"two in a line":    `{"name":"ada","password":"first secret"} {}`,
		"not UTF-8":        "name,password,full_name\nada,first secret,Ada Gen\xe8ve\n",
		"a spreadsheet":    "PK\x03\x04first secret",
		"an open list":     `[{"name":"ada","password":"first secret"}`,
		"after a list":     `[{"name":"ada","password":"first secret"}] {}`,
		"a name twice":     "name,password,NAME\nada,first secret,bob\n",
		"a nameless cell":  "name,password,\nada,first secret,x\n",
	} {
		got := load(text)
		if got.Code != usage.ExitUsage {
			t.Errorf("%s: got %+v, want exit code %d", name, got, usage.ExitUsage)
		}
		if len(w.Requests) > 0 {
			t.Errorf("%s: got %q, want no request", name, w.Requests)
		}
		if strings.Contains(got.Err+got.Out, "first secret") {
			t.Errorf("%s: got %+v, want no %q in the text", name, got, "first secret")
		}
	}

	if got := w.Run("user", "import", file+"-gone"); got.Code != usage.ExitFailed {
		t.Errorf("no file: got %+v, want exit code %d", got, usage.ExitFailed)
	}
}

// A space beside a separator does not become part of a password.
func TestUserImportRefusesSpacesAroundPasswords(t *testing.T) {
	w := clitest.New(t)
	for _, text := range []string{
		"name, password, groups\nbob, second secret, Operators\n",
		"name;password\nbob;second secret\u00a0\n",
		"\n{\"name\":\"bob\",\"password\":\"\\tsecond secret\"}\n",
	} {
		w.Stdin = text
		got := w.Run("user", "import", "-")
		if got.Code != usage.ExitUsage {
			t.Errorf("%q: got %+v, want exit code %d", text, got, usage.ExitUsage)
		}
		if len(w.Requests) > 0 {
			t.Errorf("%q: got %q, want no request", text, w.Requests)
		}
		if want := "line 2: the password begins or ends with a space"; !strings.Contains(got.Err, want) {
			t.Errorf("%q: got %+v, want %q in the message", text, got, want)
		}
	}
}

// The import accepts all common formats of programs and spreadsheets.
func TestUserImportFormats(t *testing.T) {
	w := clitest.New(t).On("POST /v1/users", 201, clitest.UserRow)
	file := filepath.Join(t.TempDir(), "users")
	table := "Name;Password;Full name;Groups;Enabled\nada;first secret;Ada M\u00fcller;\"Operators;Auditors\";%s\n"
	object := `{"name":"ada", "password":"first secret",
		"full_name":"Ada M\u00fcller", "groups":["Operators","Auditors"], "enabled":false}`

	forms := map[string]string{
		"an array":  "[" + object + "]",
		"an object": object,
		"a title":   "Our users;;;;\n\n" + fmt.Sprintf(table, "FALSE"),
		"for Excel": "sep=;\r\n" + fmt.Sprintf(table, "FALSE"),
		"tabs": strings.ReplaceAll(
			"Name;Password;Full name;Enabled;Groups\nada;first secret;Ada M\u00fcller;0;", ";", "\t") +
			"Operators;Auditors",
	}

	for _, no := range []string{"FALSCH", "FAUX", "nein", "non", "0", "no"} {
		forms[no] = fmt.Sprintf(table, no)
	}

	want := `POST /v1/users {"name":"ada","password":"first secret","full_name":"Ada ` +
		`Müller","groups":["Operators","Auditors"],"enabled":false}`
	for name, text := range forms {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		w.Requests = nil
		got := w.Run("user", "import", file)
		if got.Code != 0 {
			t.Errorf("%s: got %+v, want exit code 0", name, got)
		}
		if len(w.Requests) != 1 {
			t.Fatalf("%s: got %q, want 1 request", name, w.Requests)
		}
		if w.Requests[0] != want {
			t.Errorf("%s: got %q, want the first request %q", name, w.Requests, want)
		}
	}

	for _, yes := range []string{"WAHR", "VRAI", "Ja", "oui", "1", "yes"} {
		if err := os.WriteFile(file, []byte(fmt.Sprintf(table, yes)), 0o600); err != nil {
			t.Fatal(err)
		}

		w.Requests = nil
		got := w.Run("user", "import", file)
		if got.Code != 0 {
			t.Errorf("%s: got %+v, want exit code 0", yes, got)
		}
		if len(w.Requests) != 1 {
			t.Fatalf("%s: got %q, want 1 request", yes, w.Requests)
		}
		if !strings.Contains(w.Requests[0], `"enabled":true`) {
			t.Errorf("%s: got %q, want %q in the first request", yes, w.Requests, `"enabled":true`)
		}
	}
}

// A rejected user does not stop the others, and the final message reports it.
func TestUserImportContinuesAfterError(t *testing.T) {
	w := clitest.New(t)
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !strings.Contains(string(body), "ada") {
			out.WriteHeader(http.StatusCreated)
			io.WriteString(out, clitest.UserRow)
			return
		}

		out.Header().Set("Content-Type", "application/problem+json")
		out.WriteHeader(http.StatusConflict)
		io.WriteString(out, `{"code":"conflict","detail":"user ada exists already","status":409}`)
	})

	w.Stdin = "name,password\nada,first secret\nbob,second secret\n"
	got := w.Run("user", "import", "-")
	if got.Code != usage.ExitFailed {
		t.Errorf("got %+v, want exit code %d", got, usage.ExitFailed)
	}
	if want := "line 3: user bob is created\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}
	if want := "line 2: user ada is not created: user ada exists already"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
	if !strings.Contains(got.Err, "1 of 2 users") {
		t.Errorf("got %+v, want %q in the message", got, "1 of 2 users")
	}
	if strings.Contains(got.Err, "secret") {
		t.Errorf("got %+v, want no %q in the message", got, "secret")
	}
}

// Users are created concurrently and reported in the order of the file. If the managers are
// overloaded, the import waits.
func TestUserImportIsParallel(t *testing.T) {
	w := clitest.New(t)
	var all sync.WaitGroup
	all.Add(3)
	var busy atomic.Bool

	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if busy.CompareAndSwap(false, true) {
			out.Header().Set("Content-Type", "application/problem+json")
			out.WriteHeader(http.StatusTooManyRequests)
			io.WriteString(out, `{"code":"exhausted","detail":"too many passwords","status":429}`)
			return
		}

		all.Done()
		all.Wait() // no response before there are three requests
		out.WriteHeader(http.StatusCreated)
		io.WriteString(out, clitest.UserRow)
	})

	w.Stdin = "name,password\nada,first secret\nbob,second secret\neve,third secret\n"
	got := w.Run("user", "import", "-")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}

	wantOutput := "line 2: user ada is created\nline 3: user bob is created\nline 4: user eve is created\n"
	if got.Out != wantOutput {
		t.Errorf("got %+v, want the output %q", got, wantOutput)
	}
}
