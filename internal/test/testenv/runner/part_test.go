package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inNewClone goes to a clone with a source file and the tests of two packages.
func inNewClone(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, exec.CommandContext(t.Context(), "git", "init", "--quiet").Run())

	for _, file := range []string{"a/a.go", "a/a_test.go", "b/b_test.go"} {
		check(t, writeFile(file, []byte("first")))
	}

	check(t, writeFile(".gitignore", []byte(".stamps\n")))
}

// script returns a suite that notes its name in .stamps/ran, and then runs a script.
func script(name, then string) suite {
	return suite{
		name:     name,
		command:  []string{"sh", "-c", "mkdir -p .stamps; printf '" + name + " ' >>.stamps/ran; " + then},
		packages: []string{"bcm/" + name},
		single:   true,
	}
}

func partOf(s suite) part { return part{name: s.name, plan: plan{solo: []suite{s}}} }

// takeRuns returns the names of the scripts that have run since the last call.
func takeRuns() string {
	names, _ := os.ReadFile(".stamps/ran") // there may be none
	_ = os.Remove(".stamps/ran")

	return strings.TrimSpace(string(names))
}

func TestPassedPartRunsAgainOnlyIfItsFilesChange(t *testing.T) {
	inNewClone(t)
	parts := []part{partOf(script("a", "")), partOf(script("b", "grep mended b/b_test.go"))}

	for _, step := range []struct{ file, content, wanted, ran, lastLine string }{
		{"", "", "a", "a", "Missing parts: b"},
		{"", "", "", "b", "Missing parts: b"},
		{"b/b_test.go", "mended", "", "b", "All parts have passed for these files: 2 tests"},
		{"", "", "", "", "All parts have passed"},
		{"a/a.go", "second", "", "a b", "All parts have passed"},
		{"new.md", "", "B", "b", "Missing parts: a"},
	} {
		if step.file != "" {
			check(t, writeFile(step.file, []byte(step.content)))
		}

		var out strings.Builder
		err := session{&out, io.Discard}.runParts(t.Context(), parts, step.wanted)

		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		ran := takeRuns()
		if ran != step.ran || !strings.HasPrefix(lines[len(lines)-1], step.lastLine) {
			t.Fatalf("%+v: got the runs %q, and:\n%s", step, ran, &out)
		}

		fails := step.wanted == "" && step.lastLine == "Missing parts: b"
		if errors.Is(err, errFailed) != fails {
			t.Fatalf("%+v: got %v", step, err)
		}
	}
}

func TestSimulationCountsOnlyForPartsThatRunIt(t *testing.T) {
	inNewClone(t)
	parts := []part{
		partOf(script("a", "")),
		partOf(script("internal/test/soak", "")),
		partOf(script("internal/test/soak/world", "")),
	}
	for i := range parts {
		parts[i].name = path.Base(parts[i].name)
	}

	const both = "internal/test/soak internal/test/soak/world"
	for _, step := range []struct{ file, ran string }{
		{"a/a.go", "a " + both},
		{"internal/test/soak/main.go", both},
		{"internal/test/soak/simulation/judge.go", both},
		{"internal/test/soak/soak_test.go", "internal/test/soak"},
		{"internal/test/soaked/other.go", "a " + both},
	} {
		check(t, writeFile(step.file, []byte("changed")))
		check(t, session{io.Discard, io.Discard}.runParts(t.Context(), parts, ""))

		if ran := takeRuns(); ran != step.ran {
			t.Errorf("after a change to %s: got the runs %q, want %q", step.file, ran, step.ran)
		}
	}
}

func TestPartWithoutEvidenceIsNotRecorded(t *testing.T) {
	inNewClone(t)

	lacking := script("a", "")
	lacking.needs = []string{"no-such-program"}

	for want, s := range map[string]suite{
		"1 skipped":                 lacking,
		"have changed while it ran": script("a", "echo more >>a/a.go"),
	} {
		var out strings.Builder
		err := session{&out, io.Discard}.runParts(t.Context(), []part{partOf(s)}, "")
		if !errors.Is(err, errFailed) || !strings.Contains(out.String(), want) {
			t.Errorf("got %v and:\n%s\nwant %q", err, &out, want)
		}
	}
}

// cancelling is an output that ends a context when it gets a text.
type cancelling struct {
	strings.Builder
	at     string
	cancel func()
}

func (c *cancelling) Write(p []byte) (int, error) {
	if strings.Contains(string(p), c.at) {
		c.cancel()
	}

	return c.Builder.Write(p)
}

func TestInterruptedRunContinues(t *testing.T) {
	inNewClone(t)
	parts := []part{partOf(script("a", "")), partOf(script("b", "")), partOf(script("c", ""))}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	out := &cancelling{at: "== b", cancel: cancel}
	err := session{out, io.Discard}.runParts(ctx, parts, "")
	if !errors.Is(err, errFailed) || !strings.HasSuffix(out.String(), "Missing parts: b, c\n") {
		t.Fatalf("got %v and:\n%s", err, out.String())
	}

	check(t, session{io.Discard, io.Discard}.runParts(t.Context(), parts, ""))
	if ran := takeRuns(); ran != "a b c" {
		t.Errorf("got the runs %q, want each part once", ran)
	}
}

func TestUnknownPartIsRefused(t *testing.T) {
	_, err := choose(systemParts(), "samba,vmware")
	if err == nil || !strings.Contains(err.Error(), `"vmware"; name some of these: qemu, ceph, nfs, samba`) {
		t.Errorf("got %v, want the names of the areas", err)
	}
}
