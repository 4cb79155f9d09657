package backup_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

// Each script must also print and return the same as in a plain bash.
func TestFailedLines(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"profile": "false\ntrue", "traps": "trap 'echo caught' ERR"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for script, want := range map[string]string{
		"echo a\nfalse\necho b":                       "2",
		"#!/bin/sh\n\nno-such-program\nfalse\necho b": "3 4",
		"false; echo $? $LINENO $# ${BCM_WATCH-}":     "1",
		"false | cat\necho ${PIPESTATUS[@]}":          "1",
		"false word\necho $_":                         "1",
		"f() {\nfalse\necho a\n}\nf":                  "2",
		"(\nfalse\necho a\n)":                         "2",
		"{ false; echo a; } | cat":                    "1",
		"for i in 1 2; do\nfalse\necho $i\ndone":      "2 (2 times)",
		"for db in $(false); do :; done":              "1",
		"exec 2>/dev/null 3>&1 9>&1\nfalse\nexit 0":   "2",
		"set -ux\nfalse\nexec echo a":                 "2",
		"trap 'echo end' EXIT\nfalse\necho a":         "2",
		"set -e\nx=$(false; echo a)\necho $x":         "2",
		". ./profile\nfalse\necho a":                  "2",
		"trap : EXIT\nf() { false 2> err; :; }\nf":    "2",
		"false; true; code=$?":                        "1",
		"true; code=$?; false >/dev/null; echo a":     "1",

		"m=08\necho $((m+1))\necho a":                "an expansion in the script",
		"echo ${x!y}\necho a":                        "an expansion in the script",
		"f() { echo $((08)); }\nprintf a\nf\necho a": "an expansion in the script",
		"echo ${!none}\necho a":                      "an expansion in the script",
		"shopt -s failglob\ncat *.no\necho a":        "an expansion in the script",
		"false 'a; code=$?'\necho a":                 "1",
		"false <<END\ncode=$?\nEND\necho a":          "1",
		"# trap x ERR\nf() { false; :; }\nf":         "2",
		"for i in 1; do false; done\ncode=$?":        "1",
		"false 'a;b' \\\n c # why\n\n# so\ncode=$?":  "",
		"x=\"$(false)\"\n[[ 0 -ne $? ]] && echo a":   "",
		"false | cat\ncase $? in *) echo a; esac":    "",

		"false || echo a\n! true\nfalse && echo b\necho c":          "",
		"if false; then :; fi\nwhile false; do :; done":             "",
		"f() { false; }\nf || :\nx=$(false) || :":                   "",
		"i=0\n((i++))\nread -d '' x <<<a\necho $x":                  "",
		"f() { [ -n \"$1\" ] && echo a; }\nf\necho b":               "",
		"false\nif [ $? -gt 1 ]; then exit 1; fi":                   "",
		"false; code=$?; echo $code":                                "",
		"trap 'false; :' EXIT\necho a":                              "",
		"trap 'echo caught' ERR\nf() { false; :; }\nf\nfalse\necho": "",
		". ./traps\nf() { false; :; }\nf":                           "",
		"yes | head -1\necho a":                                     "",
		"set -e\nfalse\necho a":                                     "",
		"echo a\n(exit 3)":                                          "",
	} {
		cmd, err := backup.Runner{}.Script(t.Context(), script)
		if err != nil {
			t.Fatal(err)
		}

		said := &backup.Tail{}
		cmd.Stdout, cmd.Stderr = said, said
		err = cmd.Run()

		plain, plainErr := exec.Command("/bin/bash", "-o", "pipefail", "-c", script).CombinedOutput()
		if said.String() != string(plain) || fmt.Sprint(err) != fmt.Sprint(plainErr) {
			t.Errorf("%q: got %q and %v, want %q and %v", script, said, err, plain, plainErr)
		}

		var lines []string
		for _, w := range cmd.FailedLines {
			lines = append(lines, regexp.MustCompile(`line | of the script \(.*?\)`).ReplaceAllString(w.Path, ""))
		}
		if strings.Join(slices.Compact(lines), " ") != want {
			t.Errorf("%q: got %v, want the lines %q", script, cmd.FailedLines, want)
		}
	}
}

func TestFailedLinesShowNoSecrets(t *testing.T) {
	r := backup.Runner{Secrets: []fsm.OpenSecret{{Name: "WORD", Value: "hidden1"}}}
	if os.Geteuid() == 0 {
		r.User = "nobody"
	}

	cmd, err := r.Script(t.Context(), "false -phidden2\nA=hidden3 false\n$WORD\neval $WORD\ntrue")
	if err == nil {
		err = cmd.Run()
	}
	if err != nil || len(cmd.FailedLines) != 5 || strings.Contains(fmt.Sprint(cmd.FailedLines), "hidden") {
		t.Errorf("got %v and %v, want five failures without secrets", cmd.FailedLines, err)
	}
}

func TestErrorsQuoteWhatCanRepeatTheScript(t *testing.T) {
	var r backup.Runner
	for script, want := range map[string]string{
		"mysqldump -phidden(x shop":                    "hidden(x",
		"set -x; false -phidden":                       "false -phidden",
		"PASSWORD=very hidden dump":                    "hidden: command not found",
		"echo '›' ${hidden word}":                      "bad substitution",
		"echo " + strings.Repeat("hidden ", 999) + ")": "hidden", // the tail has only the end of this line
	} {
		cmd, err := r.Script(t.Context(), script)
		if err != nil {
			t.Fatal(err)
		}

		stderr := r.Tail()
		cmd.Stderr = stderr
		said := stderr.Explain(fmt.Sprint(cmd.Run()))
		said += strings.Join(cmd.LogLines(stderr), "\n")
		if strings.Contains(fsm.ReplaceOutput(said, ""), "hidden") || !strings.Contains(said, want) {
			t.Errorf("got %q, want %q, and the script only in quotations", said, want)
		}
	}

	for _, program := range []string{"PASSWORD=hidden", "/no/hidden"} {
		_, err := r.Command(t.Context(), []string{program, "dump"})
		if err == nil || strings.Contains(fsm.ReplaceOutput(err.Error(), ""), "hidden") {
			t.Errorf("got %v, want an error that has %s only in a quotation", err, program)
		}
	}
}

func TestFailedLinesAfterTheBackupAreNotMissing(t *testing.T) {
	out, said, err := hooked(t.Context(), t, newTestEnv(t), func(o *fsm.Order, c *fsm.TaskOptions, file string) {
		o.Source = &fsm.Source{Command: []string{"echo a\nfalse\necho b"}, Shell: true, Name: "dump"}
		c.Pre = []string{"bash", "-uo", "pipefail", "-c", "false; true"}
		c.Post = []string{"bash", "-c", `false; echo $BCM_STATUS >"$0"`, file}
	})
	if err != nil || said != "warning\n" || len(out.Warnings) != 3 || out.Stats.Warnings != 3 {
		t.Fatalf("got %q, %q and %v, want three warnings", out.Warnings, said, err)
	}

	all := out.AllWarnings
	named := slices.Contains(all.Paths, "line 2 of the script (false, exit status 1)")
	if all.Count != 3 || all.Missing != 2 || !named || out.Cleanup.Error != "" {
		t.Errorf("got %+v and %+v, want two lines missing", all, out.Cleanup)
	}
}
