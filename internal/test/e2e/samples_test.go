package e2e

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

var updateSamples = flag.Bool("update", false, "write the output of the samples into the manual")

// sampleGrid makes what the samples show: a client with two copies, and a task with two backups.
const sampleGrid = `
mkdir -p /srv/wiki/pages /srv/wiki/uploads
seq 4000 >/srv/wiki/uploads/report.ods; echo Welcome >/srv/wiki/pages/start.txt
bcm client add web-1 --copies 2 --label team=shop
bcm task add wiki --client web-1 --node backup-1 --path /srv/wiki
bcm backup run wiki --wait
seq 5000 >/srv/wiki/uploads/report.ods; echo Hours >/srv/wiki/pages/shop.txt
bcm backup run wiki --wait
until bcm repository show web-1 | grep -q whole; do sleep 0.2; done
`

// samplePages has the pages with samples, and what each needs besides.
var samplePages = map[string]string{
	"copies":   "",
	"daily":    "",
	"drills":   "",
	"restores": "echo Spam >/srv/wiki/pages/spam.txt; echo Defaced >/srv/wiki/pages/start.txt",
}

var (
	sampleBlock = regexp.MustCompile("(?s)```console\n\\$ ([^\n]*)\n(.*?)```")
	// progress matches lines that appear only if the command looks at the right moment.
	progress = regexp.MustCompile(`(?m)^(.*: (queued|assigned|running).*|[a-z]+ing( [a-z ]+)?)\n`)
	// varying matches ids, times, sizes and the spaces of tables.
	varying = regexp.MustCompile(`(\b[a-z2-7]{26}\b|\S*\d\S*( [KM]?i?B\b| ago)?|just now|\bnow\b|\s)+`)
)

// Each console block has one command, and what it prints apart from its progress.
func TestSamplesOfTheManual(t *testing.T) {
	testenv.Long(t, "it starts a grid for each page")

	for name, setUp := range samplePages {
		t.Run(name, func(t *testing.T) {
			file := "../../../docs/tasks/" + name + ".md"
			page, err := os.ReadFile(file)
			check(t, err)

			g, srv := newTestGrid(t, "--demo=false", "--sesam", "0", "--managers", "1"), t.TempDir()
			g.runSample(sampleGrid+setUp, srv)

			updated := sampleBlock.ReplaceAllStringFunc(string(page), func(block string) string {
				command := sampleBlock.FindStringSubmatch(block)[1]
				got := "```console\n$ " + command + "\n" + g.runSample(command, srv) + "```"
				if !*updateSamples && varying.ReplaceAllString(got, " ") != varying.ReplaceAllString(block, " ") {
					t.Errorf("got\n%s\nwant\n%s\nif the page is outdated, run this test with -update", got, block)
				}

				return got
			})
			if *updateSamples {
				check(t, os.WriteFile(file, []byte(updated), 0o600))
			}
		})
	}
}

// runSample runs a script with a folder in place of /srv.
func (g *testGrid) runSample(script, srv string) string {
	g.t.Helper()

	script = `bcm() { "$0" "$@"; }; ` + strings.ReplaceAll(script, "/srv", srv)
	cmd := exec.CommandContext(g.monitor.ctx, "sh", "-ec", script, g.bin)
	cmd.Dir, cmd.Env = srv, append(g.env(), "TZ=UTC")

	out, err := output(cmd)
	if err != nil {
		g.t.Errorf("%s: %v\n%s", script, err, out)
	}

	return strings.ReplaceAll(progress.ReplaceAllString(out, ""), srv, "/srv")
}
