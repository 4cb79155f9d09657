package deploy_test

import (
	"os"
	"strings"
	"testing"

	"bcm/deploy"
	"bcm/internal/test/testenv"
)

// An update reports a configuration that the new program rejects, and the service continues to run.
func TestUpdateChecksTheConfiguration(t *testing.T) {
	const (
		install  = "PROGRAM=/root/newer sh deploy/install.sh"
		unpack   = "DESTDIR=/ PREFIX=/usr " + install + " && "
		spoil    = `printf '# B\374ro\n' >>/etc/bcm/bcm.yaml` // Windows-1252
		convert  = "iconv -f WINDOWS-1252 -t UTF-8 /etc/bcm/bcm.yaml >converted && cat converted >/etc/bcm/bcm.yaml"
		services = "systemctl is-active bcm-manager && " + mainPID + "bcm-manager"
		files    = "ls -i /usr/local/bin/bcm /usr/local/share/bcm"
	)

	for _, c := range []struct {
		name, prefix, update string
		code                 int // 0 for a package, whose scripts run after the program is replaced
	}{
		{"setup", "/usr/local", "./newer setup --update", 2},
		{"archive", "/usr/local", install, 78},
		{"deb", "/usr", unpack + "sh deploy/postinstall.sh configure 0.13.0", 0},
		{"rpm", "/usr", unpack + "sh deploy/postinstall.sh 2", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHostWithManager(t, c.prefix)
			line := strings.TrimSpace(h.mustRun(spoil + " && wc -l </etc/bcm/bcm.yaml"))
			says := []string{"bcm-manager.service", "/etc/bcm/bcm.yaml: line " + line + ":", "neither UTF-8 nor UTF-16"}
			running := h.mustRun(services)

			if c.code == 0 {
				wantTexts(t, h.mustRun(c.update), says...)
			} else {
				before := h.mustRun(files)
				h.mustFail(c.update, c.code, says...)
				if after := h.mustRun(files); after != before {
					t.Errorf("got the files\n%s\nwant them as before:\n%s", after, before)
				}
			}

			if now := h.mustRun(services); now != running {
				t.Errorf("got the service %q, want it as before: %q", now, running)
			}

			wantTexts(t, h.mustRun(convert+" && "+c.update), "restarting bcm-manager")
			h.mustRun("cmp newer /proc/$(" + mainPID + "bcm-manager)/exe")
		})
	}
}

// newHostWithManager starts a host with a manager that is installed below a prefix. Root's folder has the scripts of
// deploy, and the program newer, which differs from the installed one.
func newHostWithManager(t *testing.T, prefix string) *host {
	t.Helper()
	h := newHosts(t, "host-1")["host-1"]
	h.copy(testenv.Program(t, "bcm"), "/root/bcm")
	if err := os.CopyFS(h.path("/root/deploy"), deploy.Files); err != nil {
		t.Fatal(err)
	}

	h.mustRun("cp bcm newer && echo >>newer && PREFIX=" + prefix + ` sh deploy/install.sh
echo 'bootstrap_expect: 1' >>/etc/bcm/bcm.yaml
systemctl enable --now bcm-manager`)

	return h
}
