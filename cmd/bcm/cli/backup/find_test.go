package backup_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

const foundRow = `{"name":"hosts","path":"/etc/hosts","type":"file","size":2048,"mode":"0644",` +
	`"modified_at":"2026-02-03T04:05:06Z","owner":"0:0","backup":"b7","task":"files",` +
	`"started_at":"2026-02-28T12:00:00Z","unchanged":41}`

const foundDir = `{"name":"hosts.d","path":"/etc/hosts.d","type":"directory","size":0,` +
	`"mode":"0755","modified_at":"2026-02-03T04:05:06Z","backup":"b7","task":"",` +
	`"started_at":"2026-02-28T12:00:00Z","unchanged":0}`

const versionRow = `{"name":"hosts","path":"/etc/hosts","type":"file","size":2048,"mode":"0644",` +
	`"modified_at":"2026-02-03T04:05:06Z","object":"0123456789abcdef","backups":["b7","b6"]}`

func TestFind(t *testing.T) {
	w := clitest.New(t).On("GET /v1/clients/web-1/files", 200,
		`{"items":[`+foundRow+`,`+foundDir+`],"total":2,"backups":42,"searched":42,"partial":false}`)
	got := w.Run("find", "hosts", "--client", "web-1", "--from", "30d", "--task", "files")
	clitest.Golden(t, "find.txt", got.Out)

	wantRequest := "GET /v1/clients/web-1/files?from=2026-01-30T12%3A00%3A00Z&limit=100&name=hosts&task=files"
	if w.LastRequest() != wantRequest {
		t.Errorf("got %q, want the last request %q", w.Requests, wantRequest)
	}
	if got.Err != "" {
		t.Errorf("got %+v, want no message", got)
	}
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}

	if got := w.Run("find", "hosts", "--client", "web-1", "-q"); got.Out != "/etc/hosts\n/etc/hosts.d\n" {
		t.Errorf("got %+v, want the output %q", got, "/etc/hosts\n/etc/hosts.d\n")
	}
	got = w.Run("find", "hosts", "--client", "web-1", "--json")
	if !strings.Contains(got.Out, `"searched": 42`) {
		t.Errorf("got %+v, want %q in the output", got, `"searched": 42`)
	}
}

func TestFindShowsPathsOnTheClient(t *testing.T) {
	row := strings.Replace(foundRow, `"type"`, `"original_path":"/srv/etc/hosts","type"`, 1)
	w := clitest.New(t).On("GET /v1/clients/web-1/files", 200, `{"items":[`+row+`],"total":1}`)

	if got := w.Run("find", "hosts", "--client", "web-1").Out; !strings.Contains(got, " /srv/etc/hosts\n") {
		t.Errorf("got\n%s\nwant the path /srv/etc/hosts", got)
	}
	if got := w.Run("find", "hosts", "--client", "web-1", "-q").Out; got != "/etc/hosts\n" {
		t.Errorf("-q printed %q, want the path within the backup", got)
	}
}

// The output notes that there may be more matches.
func TestFindReportsPartialResults(t *testing.T) {
	w := clitest.New(t).On("GET /v1/clients/web-1/files", 200,
		`{"items":[`+foundRow+`],"total":300,"next":"x","backups":42,"searched":7,"partial":true}`)
	got := w.Run("find", "hosts", "--client", "web-1")
	if got.Code != 3 || !strings.Contains(got.Err, "showing 1 of 300 matches") {
		t.Errorf("got %+v, want exit code 3 and %q in the message", got, "showing 1 of 300 matches")
	}
	if !strings.Contains(got.Err, "7 of 42 backups") {
		t.Errorf("got %+v, want %q in the message", got, "7 of 42 backups")
	}
	if !strings.Contains(got.Err, "matches may be missing") {
		t.Errorf("got %+v, want %q in the message", got, "matches may be missing")
	}
}

// Without a client, all are searched, part by part.
func TestFindAnywhere(t *testing.T) {
	row := func(client, at string) string {
		return `{"client":"` + client +
			`","name":"hosts","path":"/etc/hosts","type":"file","size":2048,"mode":"0644",` +
			`"modified_at":"2026-02-03T04:05:06Z","backup":"b7","task":"","started_at":"` +
			at + `","unchanged":0}`
	}

	w := clitest.New(t).On("GET /v1/files", 200,
		`{"items":[`+row("old", "2026-02-01T00:00:00Z")+`,`+row("new", "2026-02-02T00:00:00Z")+
			`],"clients":3,"searched":3,"missed":[{"client":"far","reason":"storage-2 is offline"}]}`)
	got := w.Run("find", "hosts")
	clitest.Golden(t, "findall.txt", got.Out)

	if want := "GET /v1/files?limit=100&name=hosts"; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}
	if want := "client far was not searched completely: storage-2 is offline\n"; !strings.HasPrefix(got.Err, want) {
		t.Errorf("got %+v, want the message %q", got, want)
	}
	if got.Code != 3 {
		t.Errorf("got %+v, want exit code 3", got)
	}

	got = w.Run("find", "hosts", "--limit", "1", "-q")
	if got.Out != "new:/etc/hosts\n" {
		t.Errorf("got %+v, want the output %q", got, "new:/etc/hosts\n")
	}
	if want := "showing 1 file; 3 of 3 clients searched"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q in the message", got, want)
	}
	got = w.Run("find", "hosts", "--task", "files")
	if got.Code != 2 || !strings.Contains(got.Err, "--client") {
		t.Errorf("got %+v, want exit code 2 and %q in the message", got, "--client")
	}
}

func TestHistory(t *testing.T) {
	w := clitest.New(t).On("GET /v1/clients/web-1/history", 200, clitest.ListOf(versionRow))
	got := w.Run("backup", "history", "/etc/hosts", "--client", "web-1")
	clitest.Golden(t, "history.txt", got.Out)

	if want := "GET /v1/clients/web-1/history?path=%2Fetc%2Fhosts"; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}
	if got := w.Run("backup", "history", "/etc/hosts", "--client", "web-1", "-q"); got.Out != "b7\n" {
		t.Errorf("got %+v, want the output %q", got, "b7\n")
	}
}

// A path that no backup has is reported as not found.
func TestHistoryNotFound(t *testing.T) {
	w := clitest.New(t).On("GET /v1/clients/web-1/history", 200, clitest.ListOf())
	for _, format := range []string{"", "-q", "--json"} {
		got := w.Run(append(
			[]string{"backup", "history", "/etc/hots", "--client", "web-1"},
			strings.Fields(format)...,
		)...)
		if got.Code != 1 {
			t.Errorf("%q: got %+v, want exit code 1", format, got)
		}
		if want := "no searched backup of client web-1 has /etc/hots"; !strings.Contains(got.Err, want) {
			t.Errorf("%q: got %+v, want %q in the message", format, got, want)
		}
		if !strings.Contains(got.Err, "bcm find") {
			t.Errorf("%q: got %+v, want %q in the message", format, got, "bcm find")
		}

		if want := map[string]string{"--json": "[]\n"}[format]; got.Out != want {
			t.Errorf("%q: it printed %q", format, got.Out)
		}
	}
}

func TestInvalidFind(t *testing.T) {
	w := clitest.New(t)
	for _, args := range [][]string{{"history", "/x"}, {"find"}, {"find", "x", "--client", "c", "--limit", "0"},
		{"find", "x", "--client", "c", "--from", "soon"}} {
		got := w.Run(append([]string{"backup"}, args...)...)
		if got.Code != 2 || len(w.Requests) > 0 {
			t.Errorf("%v: got %+v after %q, want exit code 2 and no request", args, got, w.Requests)
		}
	}
}

func TestDryRun(t *testing.T) {
	w := clitest.New(t).On("POST /v1/backups/b9/restore", 202, `{"id":"j1","status":"queued"}`).
		On("GET /v1/restores/j1", 200,
			`{"id":"j1","status":"succeeded","node":"backup-1","stats":{"files":12,"bytes":2048},
			"changes":[{"kind":"new","count":11,"paths":["/etc/a","/etc/b"]},{"kind":"same","count":1,"paths":[]}]}`)

	got := w.Run("backup", "restore", "b9", "--origin", "--path", "/etc/a", "--path", "/etc/b",
		"--overwrite", "beside", "--dry-run")
	want := "dry run, nothing was written: a restore to the original location on backup-1 would " +
		"write 12 files, 2.00 KiB\nnew       11\n          /etc/a\n          /etc/b\n" +
		"          and 9 more\nsame      1\n" +
		"files added after the backup stay; --exact removes them\n"
	if got.Code != 0 || got.Out != want {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, want)
	}

	want = `POST /v1/backups/b9/restore {"dry_run":true,"origin":true,"overwrite":"beside","paths":["/etc/a","/etc/b"]}`
	if w.Requests[0] != want {
		t.Errorf("got %q, want the first request %q", w.Requests, want)
	}

	for _, args := range [][]string{{"--origin", "--target", "/t"}, {"--target", "/t"}, {}} {
		if got := w.Run(append([]string{"backup", "restore", "b9"}, args...)...); got.Code != 2 {
			t.Errorf("%v: got %+v, want exit code 2", args, got)
		}
	}
}

func TestDownload(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b1/files/archive", 200, "packed")
	to := filepath.Join(t.TempDir(), "etc.zip")
	got := w.Run("backup", "download", "b1", "--path", "/etc", "-o", to)
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "GET /v1/backups/b1/files/archive?format=zip&path=%2Fetc"; w.LastRequest() != want {
		t.Errorf("got %q, want the last request %q", w.Requests, want)
	}

	data, err := os.ReadFile(to)
	if err != nil || string(data) != "packed" {
		t.Errorf("%q %v", data, err)
	}
	if got := w.Run("backup", "download", "b1"); got.Code != 2 {
		t.Errorf("got %+v, want exit code 2", got)
	}
}

// An interrupted download leaves no file behind.
func TestInterruptedDownloadLeavesNoFile(t *testing.T) {
	w := clitest.New(t)
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		out.Header().Set("Content-Type", "application/gzip")
		_, _ = out.Write(make([]byte, 100_000))
		panic(http.ErrAbortHandler)
	})

	dir := t.TempDir()
	got := w.Run("backup", "download", "b1", "-o", filepath.Join(dir, "all.tar.gz"))
	left, err := os.ReadDir(dir)
	if got.Code != 1 {
		t.Errorf("%+v", got)
	}
	if err != nil || len(left) > 0 {
		t.Errorf("got the files %v (%v), want none", left, err)
	}
}

func TestFindAnywhereNamesEachStorageOnce(t *testing.T) {
	w := clitest.New(t).On("GET /v1/files", 200, `{"items":[],"missed":[
		{"client":"a","unavailable":["s2"]},
		{"client":"b","unavailable":["s1","s2"]},
		{"client":"c","unavailable":["s2"]}]}`)

	const want = "1 client can't be searched, because s1 and s2 are not running\n" +
		"2 clients can't be searched, because s2 is not running\n" +
		"bcm: the search is incomplete: 3 clients could not be searched completely, so matches may be missing\n"
	if got := w.Run("find", "hosts").Err; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
