package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv"
)

// The commands of the manual restore a striped backup with kopia's own program, after the grid has stopped.
func TestReadingWithoutBcmAsInTheManual(t *testing.T) {
	testenv.Long(t, "it builds kopia's own program")

	kopia, err := rival.BuildKopia(t.Context(), binary(t))
	check(t, err)

	h := newManualEnvOn(t, newTestGrid(t, "--managers=1", "--storages=2", "--demo=false"), "tasks/without-bcm.md")
	source := newImage(t, 50, 1)
	bcmtest.WriteFile(t, filepath.Join(source, "notes"), "the first version\n")
	bcmtest.WriteFile(t, filepath.Join(source, "folder", "large"), strings.Repeat("0123456789", 1<<20))
	check(t, os.Symlink("notes", filepath.Join(source, "link")))
	passphrase := bcmtest.WriteFile(t, filepath.Join(h.dir, "passphrase"), "four words make sense\n")

	run := func(line string) {
		t.Helper()

		if out, err := h.run(strings.Fields(line)...); err != nil {
			t.Fatalf("bcm %s: %v, want success\n%s", line, err, out)
		}
	}

	run("client create web-10")
	run("client create web-1 --stripes 2")
	run("task create data --client web-1 --path " + source)
	run("backup run data --wait")
	bcmtest.WriteFile(t, filepath.Join(source, "notes"), "the second version\n")
	run("backup run data --wait")
	run("operator state-copies set --passphrase-file " + passphrase)
	run("operator state-copies copy")

	h.runSection("Save the passwords")
	h.stop()
	testInvalidPasswordSources(t, h)

	// From here on, the commands find kopia but no bcm.
	check(t, os.Remove(filepath.Join(h.dir, "bcm")))
	check(t, os.Symlink(kopia, filepath.Join(h.dir, "kopia")))
	runOnStorage(h, h.section("Copy the repository")[0].text)

	steps := h.section("Restore with kopia")
	list := runOnStorage(h, steps[0].text)
	expectSample(t, "without-bcm.md", list)
	snapshots := regexp.MustCompile(`manifest:(\w+)`).FindAllStringSubmatch(list, -1)
	if len(snapshots) != 2 {
		t.Fatalf("kopia lists %d snapshots, want 2:\n%s", len(snapshots), list)
	}

	runOnStorage(h, strings.ReplaceAll(steps[1].text, "SNAPSHOT", snapshots[1][1]))
	diff := exec.Command("diff", "-r", "--no-dereference", source, filepath.Join(h.dir, "restored"))
	if out, err := diff.CombinedOutput(); err != nil {
		t.Errorf("the restored files differ from the source (%v), want no difference:\n%s", err, out)
	}
}

func TestReadingWorkloadsWithoutBcm(t *testing.T) {
	testenv.Long(t, "it builds kopia's own program")

	kopia, err := rival.BuildKopia(t.Context(), binary(t))
	check(t, err)

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "shop", "psql", "losetup")
	k.exports += "kopia() { HOME=$PWD " + kopia + ` "$@"; }
		newest() { kopia snapshot list --all --json | jq -r "map(select(.source.path | test(\"$1\")))[-1].id"; }
		disk=` + k.newDisk("disk.raw", "90001K") + "\n"

	k.must(`new_server db; bcm client add web-1; echo four words make sense >passphrase
		bcm task add shop --client web-1 --postgres "host=$PWD user=bcm"
		for _ in 1 2 3; do add_rows 2; back_up succeeded; done
		dd if=/dev/urandom of=$disk bs=1M seek=7 count=3; bcm task add disk --client web-1 --disk $disk
		task=disk back_up succeeded`, "")

	typed := strings.NewReplacer("/var/lib/bcm-agent", g.dir+"/storage-1", "SNAPSHOT", "$(newest shop)",
		"2026-12-26 11:41:25+01", "$(sed -n 's/^5 //p' times)").Replace
	var script string
	for _, title := range []string{
		"Save the passwords", "Copy the repository", "Restore with kopia", "Disks and databases",
	} {
		script += typed(scriptsOf(t, "without-bcm.md", title)[0])
	}

	k.must(script+`has_rows restored/data 5
		kopia restore --write-sparse-files $(newest disk) image; cmp $disk image/disk.raw`, "")
}

// runOnStorage runs commands of the manual with the files of all storages, and returns their output.
func runOnStorage(h *manualEnv, commands string) string {
	h.t.Helper()

	commands = strings.ReplaceAll(commands, "/var/lib/bcm-agent", h.testGrid.dir+`"/storage-*"`)
	cmd := exec.CommandContext(h.t.Context(), "sh", "-euc", commands)
	cmd.Dir = h.dir
	cmd.Env = []string{"PATH=" + h.dir + ":/usr/bin:/bin", "HOME=" + h.dir}

	out, err := cmd.CombinedOutput()
	if err != nil {
		h.t.Fatalf("%s: %v, want success\n%s", commands, err, out)
	}

	h.t.Logf("%s%s", commands, out)

	return string(out)
}

// testInvalidPasswordSources checks that invalid input is explained, and that no table is printed.
func testInvalidPasswordSources(t *testing.T, h *manualEnv) {
	t.Helper()

	kit := filepath.Join(h.dir, "bcm.kit")
	wrong := bcmtest.WriteFile(t, filepath.Join(h.dir, "wrong"), "five words make no sense\n")

	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"", 2, "needs one of --kit FILE, --storage-dir DIR or --storage-config FILE"},
		{"--kit " + kit + " --storage-dir " + h.dir, 2, "needs one of"},
		{"--kit " + kit + " --passphrase-file " + wrong, 1, "the passphrase is wrong"},
		{"--kit " + wrong + " --passphrase-file " + wrong, 1, "this is not a recovery kit"},
	} {
		code, out := runToExit(t, strings.Fields("manager repository-passwords "+c.args)...)
		if code != c.code || !strings.Contains(out, c.want) || strings.Contains(out, "PASSWORD") {
			t.Errorf("%q: exit code %d and output %q, want %d and %q", c.args, code, out, c.code, c.want)
		}
	}
}
