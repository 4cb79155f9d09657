package deploy_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func TestVersionFileHasThreeNumbers(t *testing.T) {
	got, err := os.ReadFile("../VERSION")
	if err != nil {
		t.Fatal(err)
	}

	if !regexp.MustCompile(`^\d+\.\d+\.\d+\n$`).Match(got) {
		t.Errorf("VERSION contains %q, want one line such as 0.4.0", got)
	}
}

// Each package is an upgrade of the one before it, beginning with those that had no number.
func TestPackageVersionsAscend(t *testing.T) {
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("SKIPPED: dpkg was not found; install it to run this test")
	}

	previous := "0~0"
	for _, c := range []struct{ program, time, want string }{
		{"328a9bce", "1800000000", "0~202701150800.328a9bce"},
		{"0.4.0+ffffffff", "1700000000", "0.4.0+202311142213.ffffffff"},
		{"0.4.0+00000000", "1700000060", "0.4.0+202311142214.00000000"},
		{"0.4.0+00000000.dirty", "1700000060", "0.4.0+202311142214.00000000.dirty"},
		{"0.4.0", "1700000120", "0.4.0+202311142215"},
		{"v0.10.0-rc1", "1600000000", "0.10.0~rc1"},
		{"0.10.0+abcdef01", "1600000000", "0.10.0+202009131226.abcdef01"},
	} {
		out, err := exec.Command("dist/version.sh", c.program, c.time).CombinedOutput()
		got := strings.TrimSpace(string(out))
		if err != nil || got != c.want {
			t.Fatalf("the package of %s has version %q (%v), want %q", c.program, got, err, c.want)
		}

		if err := exec.Command("dpkg", "--compare-versions", got, "gt", previous).Run(); err != nil {
			t.Errorf("dpkg sorts %s before %s (%v), want after it", got, previous, err)
		}

		previous = got
	}
}
