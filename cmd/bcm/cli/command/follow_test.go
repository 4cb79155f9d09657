package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func status(status string, more ...string) string {
	return `{"id":"b9","status":"` + status + `","attempt":1,"node":"backup-1","started_at":"2026-03-01T11:00:00Z",` +
		`"finished_at":"2026-03-01T11:00:03Z","stats":{"files":3,"bytes":2048,"new_bytes":1024,"warnings":0}` +
		strings.Join(more, "") + `}`
}

const halfway = `,"progress":{"phase":"upload","files":1,"bytes":512,"total_files":3,` +
	`"total_bytes":1024,"rate":128,"eta":"4s"}`

func divided(done int) string {
	return fmt.Sprintf(`,"division":{"parts":120,"parts_done":%d,"readers":6}`, done)
}

func TestWatch(t *testing.T) {
	for _, c := range []struct {
		name   string
		states []string
		code   int
		out    string
		errs   string
	}{
		{
			name:   "to success",
			states: []string{status("queued"), status("running"), status("running", halfway), status("succeeded")},
			code:   0,
			out:    "backup b9 succeeded: 3 files, 2.00 KiB (1.00 KiB new) in 3s\n",
			errs: "backup b9: queued on backup-1\nbackup b9: running on backup-1\n" +
				"backup b9: running on backup-1, upload: 50%, 1 of 3 files, 512 B of 1.00 KiB, " +
				"128 B/s, 4s left\nbackup b9: succeeded\n",
		},
		{
			name: "divided",
			states: []string{
				status("running", strings.Replace(halfway, "upload", "parts", 1), divided(83)),
				status("running", halfway, divided(120)),
				status("succeeded", divided(120)),
			},
			out: "backup b9 succeeded: 3 files, 2.00 KiB (1.00 KiB new) in 3s (120 parts, 6 readers)\n",
			errs: "backup b9: running on backup-1, 83 of 120 parts, 6 readers: 50%, 1 of 3 files, " +
				"512 B of 1.00 KiB, 128 B/s, 4s left\n" +
				"backup b9: running on backup-1, upload: 50%, 1 of 3 files, 512 B of 1.00 KiB, " +
				"128 B/s, 4s left\nbackup b9: succeeded\n",
		},
		{
			name:   "to a warning",
			states: []string{status("warning", `,"error":"one file was busy"`)},
			code:   0,
			out:    "backup b9 warning: 3 files, 2.00 KiB (1.00 KiB new) in 3s\nwith 1 warning: one file was busy\n",
			errs:   "backup b9: warning\n",
		},
		{
			name: "to several warnings",
			states: []string{
				strings.Replace(status("warning", `,"error":"/a: gone"`), `"warnings":0`, `"warnings":3`, 1),
			},
			code: 0,
			out: "backup b9 warning: 3 files, 2.00 KiB (1.00 KiB new) in 3s\n" +
				"with 3 warnings: /a: gone; see all with: bcm backup log b9\n",
			errs: "backup b9: warning\n",
		},
		{
			name:   "to failure",
			states: []string{status("running"), status("failed", `,"error":"disk\u0007 full"`)},
			code:   3,
			errs:   "backup b9: running on backup-1\nbackup b9: failed\nbcm: backup b9: failed: disk\ufffd full\n",
		},
		{
			name:   "to cancellation",
			states: []string{status("cancelled")},
			code:   3,
			errs:   "backup b9: cancelled\nbcm: backup b9: cancelled\n",
		},
		{
			name:   "over an interruption",
			states: []string{status("interrupted", `,"error":"node lost"`), status("succeeded")},
			code:   0,
			out:    "backup b9 succeeded: 3 files, 2.00 KiB (1.00 KiB new) in 3s\n",
			errs:   "backup b9: interrupted on backup-1: node lost\nbackup b9: succeeded\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := clitest.New(t)
			for _, s := range c.states {
				w.On("GET /v1/backups/b9", 200, s)
			}

			got := w.Run("backup", "watch", "b9")
			if got.Code != c.code || got.Out != c.out {
				t.Errorf("got %+v, want exit code %d and the output %q", got, c.code, c.out)
			}
			if got.Err != c.errs {
				t.Errorf("got %+v, want the message %q", got, c.errs)
			}
		})
	}
}

func TestWatchSurvivesFailover(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b9", 200, status("running"))
	for range 30 { // longer than a single call retries
		w.On("GET /v1/backups/b9", 503, clitest.NoLeaderResponse)
	}

	w.On("GET /v1/backups/b9", 200, status("succeeded"))
	got := w.Run("backup", "watch", "b9")
	if got.Code != 0 || strings.Count(got.Err, "no manager is responding; retrying\n") != 1 {
		t.Errorf("%+v", got)
	}
}

func TestWatchNotFound(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b9", 404,
		`{"status":404,"code":"not_found","detail":"no backup \"b9\"","request_id":"r"}`)
	got := w.Run("backup", "watch", "b9")
	if got.Code != 1 || got.Err != "bcm: no backup \"b9\"\n" {
		t.Errorf("got %+v, want exit code 1 and the message %q", got, "bcm: no backup \"b9\"\n")
	}
}

func TestWatchJSON(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b9", 200, status("failed"))
	got := w.Run("backup", "watch", "b9", "--json")
	if got.Code != 3 || !clitest.SameJSON(t, got.Out, status("failed")) {
		t.Errorf("%+v", got)
	}
}

func TestRunAndWait(t *testing.T) {
	w := clitest.New(t).On("POST /v1/backups", 201, status("queued")).On("GET /v1/backups/b9", 200, status("succeeded"))
	got := w.Run("backup", "run", "t1", "--wait", "-q")
	if got.Code != 0 || got.Out != "b9\n" {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, "b9\n")
	}
	if got.Err != "" {
		t.Errorf("got %+v, want no message", got)
	}
}

func TestRestoreWaits(t *testing.T) {
	job := `{"id":"j1","kind":"restore","status":"queued"}`
	w := clitest.New(t).On("POST /v1/backups/b9/restore", 202, job).
		On("GET /v1/restores/j1", 200, strings.ReplaceAll(status("running", halfway), "b9", "j1")).
		On("GET /v1/restores/j1", 200, strings.ReplaceAll(status("succeeded"), "b9", "j1"))

	got := w.Run("backup", "restore", "b9", "--node", "backup-1", "--target", "/t", "--path", "/etc",
		"--overwrite", "if-newer")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "restored to /t on backup-1: 3 files, 2.00 KiB (1.00 KiB new) in 3s\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}

	want := `POST /v1/backups/b9/restore {"node":"backup-1","overwrite":"if-newer","path":"/etc","target":"/t"}`
	if !slices.Contains(w.Requests, want) {
		t.Errorf("asked  %s\nwanted %s", w.Requests, want)
	}
}

// A restore that wrote nothing, because all files existed, says so.
func TestRestoreSkipsExistingFiles(t *testing.T) {
	w := clitest.New(t).On("POST /v1/backups/b9/restore", 202, `{"id":"j1","status":"queued"}`).
		On("GET /v1/restores/j1", 200, `{"id":"j1","status":"succeeded","stats":{"files":0,"bytes":0,"skipped":3}}`)
	got := w.Run("backup", "restore", "b9", "--node", "backup-1", "--target", "/t")
	if got.Code != 3 {
		t.Errorf("got %+v, want exit code 3", got)
	}

	chosen := w.Run("backup", "restore", "b9", "--node", "backup-1", "--target", "/t", "--overwrite", "never")
	if chosen.Code != 0 {
		t.Errorf("--overwrite never: got %+v, want exit code 0", chosen)
	}

	w.On("POST /v1/repositories/r1/restore", 202, `{"id":"j1","status":"queued"}`)
	direct := w.Run("storage", "repository", "restore", "r1", "k1", "--node", "backup-1", "--target", "/t")
	if direct.Code != 3 || !strings.Contains(direct.Err, "3 files not restored") {
		t.Errorf("from a repository: got %+v, want exit code 3 and its reason", direct)
	}

	wantOutput := "restored to /t on backup-1: 0 files, 0 B; " +
		"NOT restored: 3 files, because another version exists there (see --overwrite)\n"
	if got.Out != wantOutput {
		t.Errorf("got %+v, want the output %q", got, wantOutput)
	}
	if got := w.Run("backup", "restore", "b9", "--node", "backup-1", "--target", "/t", "-q"); got.Out != "j1\n" {
		t.Errorf("-q wrote %q", got.Out)
	}
}

func TestVerifyFails(t *testing.T) {
	w := clitest.New(t).On("POST /v1/backups/b9/verify", 202, `{"id":"j1","status":"queued"}`).
		On("GET /v1/verifications/j1", 200,
			strings.ReplaceAll(status("failed", `,"error":"3 blobs are missing"`), "b9", "j1"))
	got := w.Run("backup", "verify", "b9")
	if got.Code != 3 {
		t.Errorf("got %+v, want exit code 3", got)
	}
	if want := "bcm: verification j1: failed: 3 blobs are missing\n"; !strings.HasSuffix(got.Err, want) {
		t.Errorf("got %+v, want %q at the end of the message", got, want)
	}
}
