package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const deployed = "../../../deploy"

// toolPath returns the path of a program, or skips the test if it isn't installed.
func toolPath(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("SKIPPED: %s was not found; install it to have deploy/ checked", name)
	}

	return path
}

func check(t *testing.T, program string, args ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	if err != nil {
		t.Errorf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
}

// copyDeployFile writes a file of deploy/ to dir, with some texts replaced.
func copyDeployFile(t *testing.T, dir, name string, replace ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(deployed, name))
	if err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(dir, filepath.Base(name))
	text := strings.NewReplacer(replace...).Replace(string(data))
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	return path
}

// promtool accepts the configuration and the alerts, and their tests pass.
func TestPrometheusFiles(t *testing.T) {
	promtool := toolPath(t, "promtool")
	dir := t.TempDir()
	for _, name := range []string{"bcm-token", "bcm-ca.pem"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	copyDeployFile(t, dir, "prometheus/alerts.yml")
	check(t, promtool, "check", "config", copyDeployFile(t, dir, "prometheus/prometheus.yml", "/etc/prometheus", dir))
	check(t, promtool, "test", "rules", copyDeployFile(t, dir, "prometheus/alerts_test.yml"))
}

// verify checks a unit with systemd. Unknown keys are only warnings there, so any clitest.Result
// about the unit is an error.
func verify(t *testing.T, analyze, unit string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), analyze, "verify", "--man=no", unit).CombinedOutput()
	if err != nil || strings.Contains(string(out), unit) {
		t.Errorf("%s: %v\n%s", unit, err, out)
	}
}

// systemd accepts the units and their drop-ins. The program they start need not be
// installed.
func TestUnits(t *testing.T) {
	analyze := toolPath(t, "systemd-analyze")
	for _, name := range []string{"bcm-manager.service", "bcm-agent.service"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			unit := copyDeployFile(t, dir, "systemd/"+name, "/usr/bin/bcm", "/bin/true")
			verify(t, analyze, unit)
			extras, err := filepath.Glob(filepath.Join(deployed, "systemd", name+".d", "*.conf"))
			if err != nil {
				t.Fatal(err)
			}

			for _, extra := range extras {
				beside := unit + ".d"
				if err := os.MkdirAll(beside, 0o700); err != nil {
					t.Fatal(err)
				}

				copyDeployFile(t, beside, "systemd/"+name+".d/"+filepath.Base(extra))
				verify(t, analyze, unit)
			}
		})
	}
}
