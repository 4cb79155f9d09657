package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/bcmtest"
)

// managerWithFile returns the command of a manager whose configuration file has the text.
func managerWithFile(t *testing.T, text string) *cobra.Command {
	t.Helper()

	cmd := new(cobra.Command)
	AddFlags(cmd.Flags(), true)

	path := bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"), text)
	if err := cmd.Flags().Set("config", path); err != nil {
		t.Fatal(err)
	}

	return cmd
}

// The environment overrides the defaults, and the file overrides the environment.
func TestPausesFromEnvironment(t *testing.T) {
	t.Setenv("BCM_NOTIFICATIONS_DELAY", "2s")
	t.Setenv("BCM_NOTIFICATIONS_INTERVAL", "3s")
	t.Setenv("BCM_NOTIFICATIONS_CHECK_EVERY", "")
	cmd := managerWithFile(t, "notifications: {interval: 4s}")

	c, err := Load(cmd, true)
	if err != nil {
		t.Fatal(err)
	}
	got, err := settingOrigins(cmd, c)
	if err != nil {
		t.Fatal(err)
	}

	got = slices.DeleteFunc(got, func(s settingOrigin) bool { return !strings.HasPrefix(s.Key, "notifications.") })
	want := []settingOrigin{
		{"notifications.delay", "2s", "environment"},
		{"notifications.interval", "4s", "file"},
		{"notifications.check_every", "10s", "default"},
		{"notifications.retry_within", "1h0m0s", "default"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestInvalidPauses(t *testing.T) {
	for _, c := range []struct{ variable, value, want string }{
		{"BCM_NODE_TIMEOUT", "9", `BCM_NODE_TIMEOUT: "9" is not a duration`},
		{"BCM_NOTIFICATIONS_DELAY", "-1s", "notifications.delay: -1s must be between"},
		{"BCM_NOTIFICATIONS_INTERVAL", "25h", "notifications.interval: 25h0m0s must be between"},
		{"BCM_NOTIFICATIONS_CHECK_EVERY", "0", "notifications.check_every: 0s must be between"},
	} {
		t.Run(c.variable, func(t *testing.T) {
			t.Setenv(c.variable, c.value)

			_, err := Load(managerWithFile(t, ""), true)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
