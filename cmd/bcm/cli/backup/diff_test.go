package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestDiffAsCSV(t *testing.T) {
	w := clitest.New(t).On("GET /v1/backups/b7/diff", 200, `{"total":2,"items":[`+
		`{"change":"new","path":"/a,b","original_path":"/srv/a,b","type":"symlink","target":"c","size":1,"files":1}]}`)

	const want = "change,path,original_path,type,target,size,old_size,files,successor\n" +
		`new,"/a,b","/srv/a,b",symlink,c,1,0,1,` + "\n"

	got := w.Run("backup", "diff", "b7", "--csv")
	if !strings.HasSuffix(got.Out, want) || !strings.Contains(got.Err, "1 of 2 changes") {
		t.Errorf("got %+v, want %q and a note about the other change", got, want)
	}
}

func TestCSVSendsNoEscapeCodesToATerminal(t *testing.T) {
	name := strings.Repeat("ü", 5000) // longer than a buffer
	for terminal, want := range map[bool]string{true: name + "\ufffd[2J\ufffd", false: name + "\x1b[2J\a"} {
		w := clitest.New(t).On("GET /v1/backups/b7/diff", 200,
			`{"total":1,"items":[{"change":"new","path":"/`+name+`\u001b[2J\u0007"}]}`)
		w.Terminal = terminal

		if got := w.Run("backup", "diff", "b7", "--csv"); !strings.Contains(got.Out, want) {
			t.Errorf("terminal %v: got %q, want %q", terminal, got.Out, want)
		}
	}
}
