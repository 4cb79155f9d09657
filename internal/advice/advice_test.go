package advice_test

import (
	"os/exec"
	"testing"

	"bcm/internal/advice"
)

func TestShellReadsOneWord(t *testing.T) {
	for _, name := range []string{
		"web-1", "", "my web", "a;echo b", "it's", `"$HOME"`, "`id`", "~", "*", "#1", `a\b`, "a\nb", "büro", "{a,b}",
		"!!",
	} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '[%s]' "+advice.Quote(name)).Output()
		want := "[" + name + "]"
		if err != nil || string(out) != want {
			t.Errorf("the shell reads %s (%v), want %s", out, err, want)
		}
	}

	if got := advice.Quote("sesam-1/db_1.example.org"); got != "sesam-1/db_1.example.org" {
		t.Errorf("an ordinary name became %s", got)
	}
}
