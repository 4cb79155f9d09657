package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
)

func TestFiveMinutesOfTheReadme(t *testing.T) {
	t.Parallel() // mostly waits
	page, err := os.ReadFile("../../../README.md")
	check(t, err)

	g := newTestGrid(t, "--sesam", "2")
	source, dir := t.TempDir(), t.TempDir()
	bcmtest.WriteFile(t, filepath.Join(source, "notes"), "what must not be lost\n")

	_, tour, _ := strings.Cut(string(page), "## Five minutes")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(tour, -1) {
		leader := g.leader()
		ours := strings.NewReplacer("\\\n", "", "bin/bcm", g.bin, "/usr/share/doc", source, "/tmp/", dir+"/",
			"$PWD/.dev", dir, "./.dev", g.dir, ".dev", g.dir, "$leader", leader,
			"127.0.0.1:7443", strings.TrimPrefix(g.file.Managers[0].URL, "https://"),
			"127.0.0.1", g.host)

		for line := range strings.Lines(ours.Replace(block[1])) {
			g.typeLine(strings.TrimSpace(line), leader)
		}
	}

	check(t, exec.Command("diff", "-r", source, filepath.Join(dir, "restored")).Run())
	g.allOnline()
	g.awaitTotal("/v1/moves?done=true", 1)
	g.awaitNoWarning("")
}

// typeLine runs a line of the README. If its comment names words after "shows", it repeats the line until they appear.
func (g *testGrid) typeLine(line, leader string) {
	shell := func(text string) *exec.Cmd {
		cmd := exec.CommandContext(g.monitor.ctx, "sh", "-c", text)
		cmd.Env = g.env()

		return cmd
	}

	_, want, isCheck := strings.Cut(line, "# shows ")
	run := func() error {
		out, err := output(shell(line))
		if err != nil || !strings.Contains(out, want) {
			return errors.Join(err, fmt.Errorf("%s has printed:\n%s", line, out))
		}

		return nil
	}

	switch {
	case strings.HasPrefix(line, "leader=") && !isCheck:
		g.typeLine(line+`; echo "it is $leader" # shows it is manager-`, "")
	case strings.HasPrefix(line, "kill -9 "): // the test must know which processes end
		g.typeLine(fmt.Sprint(strings.Replace(line, "kill -9", "echo", 1), " # shows ", g.pid(leader)), leader)
		g.kill(leader)
	case strings.Contains(line, "dev restart"):
		g.restart(leader)
	case strings.HasSuffix(line, "&"):
		g.monitor.start(g.t, "the new node", shell("exec "+strings.TrimSuffix(line, "&")))
	case isCheck:
		g.eventually("it shows "+want, run)
	default:
		check(g.t, run())
	}
}
