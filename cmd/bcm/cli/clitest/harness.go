package clitest

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/test/testenv"
)

// Clock is the current time in all tests.
var Clock = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// Harness is a test environment: a fake manager with scripted responses, and the terminal or
// script that runs the commands.
type Harness struct {
	t         *testing.T
	Server    *httptest.Server
	Handler   http.Handler // serves the requests instead, if set
	Requests  []string     // each with method, path, query and body
	Env       map[string]string
	ConfigDir string

	Terminal bool     // whether standard input is a terminal
	Secrets  []string // typed without echo
	Stdin    string

	mu        sync.Mutex            // guards responses and Requests
	responses map[string][]response // by method and path; the last one repeats
}

// response is a response of the manager.
type response struct {
	status int
	body   string
}

// New returns a test environment whose manager has no responses yet.
func New(t *testing.T) *Harness {
	t.Helper()
	w := &Harness{
		t:         t,
		responses: make(map[string][]response),
		ConfigDir: t.TempDir(),
	}

	w.Server = httptest.NewUnstartedServer(http.HandlerFunc(w.serve))
	w.Server.Config.ErrorLog = log.New(io.Discard, "", 0) // tests include clients that reject its certificate
	w.Server.StartTLS()
	t.Cleanup(w.Server.Close)
	ca := filepath.Join(t.TempDir(), "ca.pem")

	block := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: w.Server.Certificate().Raw})
	if err := os.WriteFile(ca, block, 0o600); err != nil {
		t.Fatal(err)
	}

	w.Env = map[string]string{"BCM_ADDR": w.Server.URL, "BCM_CACERT": ca, "BCM_TOKEN": "bcmt_test", "TZ": "UTC"}
	return w
}

// On adds a response to a request. Several responses to the same request are sent in order.
func (w *Harness) On(request string, status int, body string) *Harness {
	w.responses[request] = append(w.responses[request], response{status, body})
	return w
}

func (w *Harness) serve(out http.ResponseWriter, r *http.Request) {
	if w.Handler != nil {
		w.Handler.ServeHTTP(out, r)
		return
	}

	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.t.Error(err)
	}

	logged := r.Method + " " + r.URL.RequestURI()
	if len(body) > 0 {
		logged += " " + string(body)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.Requests = append(w.Requests, logged)
	request := r.Method + " " + r.URL.EscapedPath()
	script := w.responses[request]
	if len(script) == 0 {
		out.Header().Set("Content-Type", "application/problem+json")
		out.WriteHeader(http.StatusNotFound)
		io.WriteString(out,
			`{"status":404,"code":"not_found","detail":"no `+request+` in this test","request_id":"r1"}`)
		return
	}

	a := script[0]
	if len(script) > 1 {
		w.responses[request] = script[1:]
	}

	kind := "application/json"
	if a.status >= 400 {
		kind = "application/problem+json"
	}

	out.Header().Set("Content-Type", kind)
	out.WriteHeader(a.status)
	io.WriteString(out, a.body)
}

// Result is the exit code and output of a command.
type Result struct {
	Code     int
	Out, Err string
}

// App returns the environment of the commands.
func (w *Harness) App() *command.App {
	return &command.App{
		Env:        func(name string) string { return w.Env[name] },
		Now:        func() time.Time { return Clock },
		ConfigDir:  func() (string, error) { return w.ConfigDir, nil },
		IsTerminal: func(any) bool { return w.Terminal },
		ReadSecret: func(any) ([]byte, error) {
			if len(w.Secrets) == 0 {
				return nil, io.ErrUnexpectedEOF
			}

			s := w.Secrets[0]
			w.Secrets = w.Secrets[1:]
			return []byte(s), nil
		},
		PollInterval:      time.Millisecond,
		CompletionTimeout: time.Minute,
	}
}

// Run runs a command line like main.
func (w *Harness) Run(args ...string) Result {
	w.t.Helper()
	root := &cobra.Command{Use: "bcm"}
	usage.RequireSubcommand(root)
	root.AddCommand(cli.Commands(w.App())...)
	var out, errs bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&errs)
	root.SetIn(strings.NewReader(w.Stdin))
	root.SetArgs(args)

	cmd, err := root.ExecuteContextC(w.t.Context())
	if err != nil {
		usage.ReportError(&errs, cmd, args, err)
	}

	return Result{usage.ExitCode(err), out.String(), errs.String()}
}

// LastRequest returns the last request.
func (w *Harness) LastRequest() string {
	if len(w.Requests) == 0 {
		return ""
	}
	return w.Requests[len(w.Requests)-1]
}

// ListOf returns the response of a listing.
func ListOf(rows ...string) string {
	return `{"items":[` + strings.Join(rows, ",") + `],"total":` + strconv.Itoa(len(rows)) + `}`
}

// Golden compares got with a file under testdata; BCM_GOLDEN=write updates the file.
func Golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if os.Getenv("BCM_GOLDEN") == "write" {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs:\n%s\nwanted:\n%s", name, got, want)
	}
}

// SameJSON reports whether two texts are equal as JSON.
func SameJSON(t *testing.T, a, b string) bool {
	t.Helper()
	var x, y any
	if err := json.Unmarshal([]byte(a), &x); err != nil {
		t.Errorf("%v: %s", err, a)
	}
	if err := json.Unmarshal([]byte(b), &y); err != nil {
		t.Errorf("%v: %s", err, b)
	}

	return reflect.DeepEqual(x, y)
}

// SplitArgs splits a command line at spaces; | stands for a space within an argument.
func SplitArgs(line string) []string {
	list := strings.Fields(line)
	for i := range list {
		list[i] = strings.ReplaceAll(list[i], "|", " ")
	}
	return list
}

// UnusedAddress returns an address on which nothing listens.
func UnusedAddress(t *testing.T) string {
	t.Helper()

	return "https://" + testenv.ReserveAddress(t)
}
