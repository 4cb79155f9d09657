package service

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/config"
)

func TestReloadOnlyWarnsOfUnusableBucketKeys(t *testing.T) {
	settings := config.Bucket{SecretKeyFile: filepath.Join(t.TempDir(), "key")}
	writeKey := func(key string) {
		if err := os.WriteFile(settings.SecretKeyFile, []byte(key), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	writeKey("first")

	running, err := settings.State()
	if err != nil {
		t.Fatal(err)
	}

	for key, want := range map[string]string{"first\n": "", "second": "", "": "is empty"} {
		var log bytes.Buffer

		writeKey(key)
		warnChangedBucket(running, settings, hclog.New(&hclog.LoggerOptions{Output: &log}))

		got := log.String()
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("with the key %q: got the log %q, want %q", key, got, want)
		}
	}
}
