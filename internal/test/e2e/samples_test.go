package e2e

import (
	_ "embed"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
	"bcm/internal/test/testenv/workloads"
)

var updateSamples = flag.Bool("update", false, "write the output of the samples into the manual")

//go:embed testdata/samples.sh
var sampleSteps string

var (
	sampleBlock   = regexp.MustCompile("(?s)```console\n\\$ .*?```")
	outputBlock   = regexp.MustCompile("(?s)```console\n([^$].*?)```")
	sampleCommand = regexp.MustCompile(`(?m)^\$ (.*)`)
	undoneRestore = regexp.MustCompile(`--undo \w+`)
	// progress matches lines that appear only if the command looks at the right moment.
	progress = regexp.MustCompile(`(?m)^(.*: (queued|assigned|running).*|[a-z]+ing( [a-z ]+)?)\n`)
	// scheduledRun matches a task of a simulated server whose schedule has a backup at this time of the week.
	scheduledRun = regexp.MustCompile(`(?m)^(task .*) running `)
	// varying matches ids, times, sizes and the spaces of tables.
	varying = regexp.MustCompile(`(\b[a-z2-7]{26}\b|\S*\d\S*( [KMGT]?i?B\b| ago)?|just now|\(?\bnow\b|\s)+`)
)

const undoOfNewest = `--undo "$(bcm job list --kind restore --quiet | head -n 1)"`

// The commands in the console blocks of the task pages print what the blocks show. A line "…" stands for any lines.
func TestSamplesOfTheManual(t *testing.T) {
	testenv.Long(t, "it starts a grid for each page")
	t.Parallel()

	files, err := filepath.Glob("../../../docs/tasks/*.md")
	check(t, err)

	for _, file := range files {
		page, err := os.ReadFile(file)
		check(t, err)
		if !sampleBlock.Match(page) {
			continue
		}

		name := strings.TrimSuffix(filepath.Base(file), ".md")
		t.Run(name, func(t *testing.T) {
			t.Parallel() // mostly waits
			updated := sampleBlock.ReplaceAllStringFunc(string(page), newSampleGrid(t, name).runBlock)
			if *updateSamples {
				check(t, os.WriteFile(file, []byte(updated), 0o600))
			}
		})
	}
}

// expectSample compares the output of a page's script with the page's console block that has no command.
func expectSample(t *testing.T, page, got string) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/tasks/" + page)
	check(t, err)

	want := outputBlock.FindStringSubmatch(string(text))
	if want == nil || !isAlike(got+"\n", want[1]) {
		t.Errorf("got\n%s\nwant the output that %s shows", got, page)
	}
}

// sampleGrid runs the samples of one page, with a folder in place of /srv.
type sampleGrid struct {
	*testGrid
	page, srv string
	names     []string // each as in the manual, and as it is here
}

func newSampleGrid(t *testing.T, page string) *sampleGrid {
	args := []string{"--demo=false", "--managers=1"}
	switch {
	case strings.HasPrefix(page, "sesam"):
		args = []string{"--sesam=2", "--managers=1"}
	case page == "operations", page == "upgrading":
		args = args[:1]
	}

	g := &sampleGrid{testGrid: newTestGrid(t, args...), page: page, srv: t.TempDir()}
	g.addServers()
	t.Cleanup(func() { g.runScript("tear_down " + page) })

	g.runScript(`WEBHOOK=$1; set_up `+page, newWebhookReceiver(t).URL)
	switch page {
	case "sesam-failure":
		g.kill("sesam-1")
	case "failures":
		g.kill("storage-2")
	}

	return g
}

// addServers provides what the page needs besides the grid.
func (g *sampleGrid) addServers() {
	for _, server := range g.file.Sesam {
		g.names = append(g.names, server.Name+":11401", strings.TrimPrefix(server.URL, "https://"))
	}

	switch g.page {
	case "buckets":
		s := newBucketStorage(g.t, s3server.Shared(g.t, s3server.MinIO), "cloud-1")
		s.start(g.testGrid)
		g.names = []string{
			"company-backups", s.writer.Name,
			"s3.example.com", strings.TrimPrefix(s.proxy.Bucket.Endpoint, "https://"),
		}
	case "disks":
		g.names = []string{"/dev/vg/guest", emptyKitchen(g.t, g.testGrid, "losetup").newDisk("guest.raw", "64M")}
		g.runScript("seq 999999 >/dev/vg/guest; bcm client add host-1\n" + scriptsOf(g.t, "disks.md", "Disks")[0])
	case "monitoring":
		g.names = []string{"https://manager-1:7443", g.file.Managers[0].URL}
	case "mounts":
		needPrograms(g.t, "fusermount3")
		g.names = []string{"/mnt/backup", g.srv + "/mnt"}
	case "postgresql", "recipes":
		g.srv = emptyKitchen(g.t, g.testGrid, "psql").dir
		g.names = []string{"host=db-1", "host=" + g.srv}
	}
}

// runBlock returns the block with its real output, or unchanged if that is alike.
func (g *sampleGrid) runBlock(block string) string {
	got := "```console\n"
	for _, command := range sampleCommand.FindAllStringSubmatch(block, -1) {
		g.runScript(`prepare "$1"`, g.page+": "+command[1])
		script := undoneRestore.ReplaceAllLiteralString(command[1], undoOfNewest)
		got += command[0] + "\n" + g.runScript(script+" || [ $? = 3 ]")
	}
	got = scheduledRun.ReplaceAllString(got, "$1 succeeded ") + "```"

	if isAlike(got, block) {
		return block
	}
	if !*updateSamples {
		g.t.Errorf("got\n%s\nwant\n%s\nif the page is outdated, run this test with -update", got, block)
	}

	return got
}

// isAlike ignores the order of lines, since lists are sorted by ids and times.
func isAlike(got, want string) bool {
	count := make(map[string]int)
	for line := range strings.Lines(got) {
		count[varying.ReplaceAllString(line, " ")]++
	}

	shown := strings.ReplaceAll(want, "\n…\n", "\n")
	for line := range strings.Lines(shown) {
		count[varying.ReplaceAllString(line, " ")]--
	}

	for _, surplus := range count {
		if surplus < 0 || surplus > 0 && shown == want {
			return false
		}
	}

	return true
}

func TestAlikeOutput(t *testing.T) {
	tests := []struct {
		got, want string
		alike     bool
	}{
		{"web-1  12s ago  2/2", "web-1  now      2/2", true},
		{"2027-01-02T06:27:13Z (2s ago)  1 KiB", "2027-01-01T14:29:03Z (now)  23 B", true},
		{"wiki  (2s ago)  failed", "wiki  (now)  succeeded", false},
		{"wiki  never", "wiki  now", false},
	}

	for _, test := range tests {
		if got := isAlike(test.got, test.want); got != test.alike {
			t.Errorf("%q and %q: got %v, want %v", test.got, test.want, got, test.alike)
		}
	}
}

func (g *sampleGrid) runScript(script string, args ...string) string {
	g.t.Helper()
	names := append([]string{"/srv", g.srv}, g.names...)
	script = strings.NewReplacer(names...).Replace(script)

	cmd := exec.Command("bash", append([]string{"-c", workloads.Functions + sampleSteps + script, g.bin}, args...)...)
	cmd.Dir, cmd.Env = g.srv, append(g.env(), "TZ=UTC", "GRID="+g.dir)

	out, err := output(cmd)
	if err != nil {
		g.t.Errorf("%s %q: %v\n%s", script, args, err, out)
	}

	slices.Reverse(names)
	return strings.NewReplacer(names...).Replace(progress.ReplaceAllString(out, ""))
}
