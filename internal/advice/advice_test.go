package advice_test

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"bcm/internal/advice"
)

func TestShellReadsOneWord(t *testing.T) {
	for _, name := range []string{
		"web-1", "", "my web", "a;echo b", "it's", `"$HOME"`, "`id`", "~", "*", "#1", `a\b`, "a\nb", "büro", "{a,b}",
		"!!", "a\x1b[2J1", "it's\a\\", "caf\xe9", "a\u200bb",
	} {
		word := advice.Quote(name)
		shown := strconv.QuoteToGraphic(word)
		if strings.Contains(shown, `\x`) || strings.Contains(shown, `\u`) {
			t.Errorf("got %s, want only visible characters", shown)
		}

		out, err := exec.CommandContext(t.Context(), "bash", "-c", "printf '[%s]' "+word).Output()
		want := "[" + name + "]"
		if err != nil || string(out) != want {
			t.Errorf("the shell reads %s (%v), want %s", out, err, want)
		}
	}

	if got := advice.Quote("sesam-1/db_1.example.org"); got != "sesam-1/db_1.example.org" {
		t.Errorf("an ordinary name became %s", got)
	}
}
