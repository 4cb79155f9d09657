package deploy_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// setUp is the first command. The hosts see all files of this machine, so they back up only one folder.
const setUp = "./bcm setup --disk /mnt/usb --path /srv"

// newBareHosts starts hosts without bcm. The first has the program in root's folder, and the disk usb.
func newBareHosts(t *testing.T, names ...string) map[string]*host {
	t.Helper()
	hosts := newHosts(t, names...)
	for _, h := range hosts {
		h.mustRun("mkdir -p /srv/wiki && echo of " + h.name + " >/srv/wiki/page")
	}

	hosts[names[0]].copy(testenv.Program(t, "bcm"), "/root/bcm")
	hosts[names[0]].plugIn("usb")

	return hosts
}

// plugIn mounts a disk below /mnt, now and at each start.
func (h *host) plugIn(disk string) {
	h.t.Helper()
	h.mustRun(fmt.Sprintf(`mkdir -p /run/disks/%[1]s /mnt/%[1]s
echo '/run/disks/%[1]s /mnt/%[1]s none bind,nofail 0 0' >>/etc/fstab
systemctl daemon-reload && mount /mnt/%[1]s`, disk))
}

var pastedLine = regexp.MustCompile(`f=\$\(mktemp\)[^\r\n]*`)

// line runs a command on a terminal, and returns the line that it prints for another machine.
func (h *host) line(command string) string {
	h.t.Helper()
	out, err := h.run(command, "\n")
	line := pastedLine.FindString(out)
	if err != nil || line == "" {
		h.t.Fatalf("%s printed no line: %v", command, err)
	}

	return line
}

// paste runs a line as a shell does, which goes on after a failure within it.
func (h *host) paste(line string) string {
	h.t.Helper()
	return h.mustRun(line + " || exit")
}

// shown returns the secret that setup has printed behind a word.
func shown(t *testing.T, out, word string) string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^` + word + ` +(?:admin +)?([a-z2-7-]{29})$`).FindStringSubmatch(out)
	if found == nil {
		t.Fatalf("the output has no %s:\n%s", word, out)
	}

	return found[1]
}

// awaitCalm waits until that many clients are protected, and the grid has no problem.
func (h *host) awaitCalm(clients int) {
	h.t.Helper()
	h.await(fmt.Sprintf("bcm status && [ $(bcm protection list --status protected -q | wc -l) = %d ]", clients))
}

// wantPageBack deletes the page of a client, and has another host restore it.
func wantPageBack(operator, client *host, content string) {
	operator.t.Helper()
	client.mustRun("rm -f /srv/wiki/page")
	operator.mustRun("timeout 90 bcm restore " + content + " /srv/wiki/page --origin")
	if got := client.mustRun("cat /srv/wiki/page"); got != "of "+content+"\n" {
		operator.t.Errorf("the restored page of %s has %q", content, got)
	}
}

// buildVersion returns the path of a program that calls itself by a version.
func buildVersion(t *testing.T, version string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "bcm")
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags", "-s -w -X main.version="+version,
		"-o", path, "bcm/cmd/bcm")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, strings.TrimSpace(string(out)))
	}

	return path
}
