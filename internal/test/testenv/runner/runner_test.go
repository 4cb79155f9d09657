package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// printed runs a suite and returns the report.
func printed(t *testing.T, s suite) string {
	var out strings.Builder

	report := newReport(&out, io.Discard)
	s.run(t.Context(), report)
	report.printSummary()

	return out.String()
}

// goSuite returns a suite with one real Go test.
func goSuite(t *testing.T, body string, imports ...string) suite {
	source := "package sample\n"
	for _, name := range append(imports, "testing") {
		source += "import " + strconv.Quote(name) + "\n"
	}

	dir := t.TempDir()
	files := map[string]string{
		"go.mod":    "module bcm/sample\ngo 1.27",
		"a_test.go": source + "func TestA(t *testing.T) {" + body + "}",
	}

	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	s := goTest("sample", ".")
	s.dir = dir

	return s
}

func TestReportTellsCauseAndCount(t *testing.T) {
	const oneFailure = "0 passed, 1 failed, 0 skipped"
	const noise = `for range 500 { t.Log("noise") }; `

	shell := func(script string) suite { return suite{name: "script", command: []string{"sh", "-c", script}} }
	skips := `t.Run("a", func(t *testing.T) { t.Skip("needs root") })
		t.Run("b", func(t *testing.T) { t.Skip("` + testenv.LeftOutMark + `slow") })`

	tests := map[string]struct {
		suite       suite
		text, count string
	}{
		"skips":           {goSuite(t, skips), "needs root", "1 passed, 0 failed, 1 skipped"},
		"long failure":    {goSuite(t, noise+`t.Error("the cause")`), "the cause", oneFailure},
		"subtest":         {goSuite(t, `t.Run("a", (*testing.T).Fail)`), "FAIL  sample TestA/a", oneFailure},
		"crash":           {goSuite(t, noise+`go panic("the cause"); select {}`), "panic: the cause", oneFailure},
		"compiler error":  {goSuite(t, "missing()"), "undefined: missing", oneFailure},
		"killed suite":    {shell("kill -9 $$"), "signal: killed", oneFailure},
		"no tests":        {shell("true"), "no test ran", oneFailure},
		"renamed test":    {goSuite(t, "").only("TestA", "TestB"), "no test TestB", "1 passed, 1 failed, 0 skipped"},
		"missing program": {suite{needs: []string{"no-such-tool"}}, "no-such-tool", "0 passed, 0 failed, 1 skipped"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			got := printed(t, test.suite)

			if !strings.Contains(got, test.text) || !strings.HasSuffix(got, test.count+"\n") {
				t.Errorf("want %q and the last line %q, got:\n%s", test.text, test.count, got)
			}

			_, failure, _ := strings.Cut(got, "FAIL")
			failure, _, _ = strings.Cut(failure, "\nThe ten slowest")
			if lines := strings.Count(failure, "\n"); lines > 40 {
				t.Errorf("the failure has %d lines, want at most 40", lines)
			}
		})
	}
}

func TestPackagesHaveTheirOwnMounts(t *testing.T) {
	if exec.Command("unshare", "--mount", "true").Run() != nil {
		t.Skip("needs root and the command unshare")
	}

	own, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		t.Fatal(err)
	}

	got := printed(t, goSuite(t, `t.Skip(os.Readlink("/proc/self/ns/mnt"))`, "os"))
	if !strings.Contains(got, "mnt:[") || strings.Contains(got, own) {
		t.Errorf("want another namespace than %s, got:\n%s", own, got)
	}
}

func TestTimeOfEachTestIsStored(t *testing.T) {
	s := goSuite(t, `t.Run("a", func(*testing.T) {})`)
	t.Chdir(t.TempDir())

	_, err := session{io.Discard, io.Discard}.runPlan(t.Context(), "sample", plan{solo: []suite{s}})
	check(t, err)

	times, err := os.ReadFile(timesDir + "/sample.tsv")
	for _, test := range []string{"", "TestA", "TestA/a"} {
		if !regexp.MustCompile(`(?m)^\d+\.\d\d\tbcm/sample\t` + test + `$`).Match(times) {
			t.Errorf("got %q and %v, want the time of %q", times, err, test)
		}
	}
}
