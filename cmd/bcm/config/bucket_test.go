package config

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"bcm/agent/storage/backend"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// bucketText returns a valid configuration with some keys changed. An empty value removes a key.
func bucketText(changes map[string]string) string {
	values := map[string]string{
		"endpoint":        "https://s3.eu-central-1.amazonaws.com",
		"name":            "company-backups",
		"access_key":      "AKIAEXAMPLE",
		"secret_key_file": "/etc/bcm/bucket-key",
	}
	maps.Copy(values, changes)

	text := "storage:\n  bucket:\n"
	for key, value := range values {
		text += "    " + key + ": " + value + "\n"
	}

	return text
}

func TestBucketLock(t *testing.T) {
	t.Parallel()

	for _, test := range []struct {
		lock, lockFor string
		mode          fsm.LockMode
		period        time.Duration
	}{
		{"", "", fsm.NoLock, 0},
		{"compliance", "", fsm.ComplianceLock, 30 * day},
		{"GOVERNANCE", "20s", fsm.GovernanceLock, 20 * time.Second},
		{"compliance", "90d", fsm.ComplianceLock, 90 * day},
	} {
		c, err := loadText(t, bucketText(map[string]string{"lock": test.lock, "lock_for": test.lockFor}))

		got := c.Storage.Bucket.CheckOptions()
		if err != nil || got.Lock != test.mode || got.LockFor != test.period {
			t.Errorf("got %+v and %v, want %+v", got, err, test)
		}
	}
}

func TestBucketMistakesAreExplained(t *testing.T) {
	t.Parallel()

	for _, test := range []struct{ key, value, want string }{
		{"endpoint", "", "endpoint: write the address"},
		{"endpoint", "http://127.0.0.1:9000", "allow_http: true"},
		{"endpoint", "s3://company-backups", "must begin with https://"},
		{"endpoint", "https://minio.example.org/company-backups", "write https://minio.example.org, the bucket as"},
		{"endpoint", "https://company-backups.s3.amazonaws.com", "write https://s3.amazonaws.com"},
		{"endpoint", "company-backups.fsn1.your-objectstorage.com", "write https://fsn1.your-objectstorage.com"},
		{"endpoint", "https://key:very/secret@minio.example.org", "must not contain keys"},
		{"endpoint", "https://minio.example.org:90000", "endpoint: write the address"},
		{"endpoint", "https://s3.<region>.amazonaws.com", "endpoint: write the address"},
		{"name", "", "name: write the name"},
		{"name", "company-backups/bcm", "a folder in it as prefix"},
		{"name", "company backups", "not the name of a bucket"},
		{"prefix", "a/../b", "not a folder"},
		{"prefix", "a//b", "not a folder"},
		{"prefix", `a\b`, "not a folder"},
		{"region", "EU (Frankfurt)", "not the code of a region"},
		{"region", "eu-west-1", "the endpoint is that of eu-central-1"},
		{"access_key", "", "access_key: write the ID"},
		{"access_key", "AKIA…", "copy the ID of the key again"},
		{"secret_key_file", "", "secret_key_file: write the path"},
		{"secret_key_file", "~/key", "doesn't expand ~"},
		{"secret_key", "very/secret", `did you mean "storage.bucket.secret_key_file"`},
		{"bucket", "backups", `did you mean "storage.bucket.name"`},
		{"lockfor", "30d", `did you mean "storage.bucket.lock_for"`},
		{"lock", "true", "neither compliance nor governance"},
		{"lock_for", "30d", "has no effect without lock"},
		{"lock_for", "30", "a duration with its unit"},
		{"lock_for", "0", "must not be 0"},
		{"lock_for", "-1h", "must be between"},
		{"lock_for", "36500d", "must be between"},
		{"capacity", "500", "with its unit"},
		{"upload_rate", "10", "at least 1KiB"},
		{"download_rate", "-1", "at least 1KiB"},
		{"max_requests", ".nan", "at least 0.1"},
		{"prices", "{storage: -1}", "prices.storage: must be a number"},
		{"prices", "{storage: $23}", "a number without a unit"},
	} {
		_, err := loadText(t, bucketText(map[string]string{test.key: test.value}))
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "very/secret") {
			t.Errorf("%s: %s: got %v, want %q and no secret", test.key, test.value, err, test.want)
		}
	}
}

func TestSecretKeyAsPeopleSaveIt(t *testing.T) {
	t.Parallel()

	const key = "/wJalr+K7MD/secret="

	path := filepath.Join(t.TempDir(), "key")
	utf16 := "\xff\xfe" + strings.Join(strings.Split(key+"\r\n", ""), "\x00") + "\x00"

	for _, text := range []string{key, key + "\n", "\uFEFF" + key + "\r\n", "\n  " + key + " \t\n\n", utf16} {
		got, err := readSecretKey(bcmtest.WriteFile(t, path, text), "AKIAEXAMPLE")
		if err != nil || got != key {
			t.Errorf("%q: got %q and %v, want the key", text, string(got), err)
		}
	}

	for text, want := range map[string]string{
		" \n":                                 "is empty",
		"AKIAEXAMPLE\n":                       "contains the access key",
		"AKIAEXAMPLE\n" + key:                 "several lines",
		"aws_secret_access_key = " + key:      "a name before the key",
		"export AWS_SECRET_ACCESS_KEY=" + key: "a name before the key",
		`"` + key + `"`:                       "quotation marks",
	} {
		_, err := readSecretKey(bcmtest.WriteFile(t, path, text), "AKIAEXAMPLE")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), key) {
			t.Errorf("%q: got %v, want %q and no key", text, err, want)
		}
	}

	for _, inPlaceOfPath := range []string{key, key[1:]} {
		_, err := readSecretKey(inPlaceOfPath, "AKIAEXAMPLE")
		if err == nil || strings.Contains(err.Error(), inPlaceOfPath) {
			t.Errorf("got %v, want an error without the key", err)
		}
	}
}

// runCheck does what "bcm agent --check" does with a configuration.
func runCheck(t *testing.T, text string, asJSON bool) (string, error) {
	t.Helper()

	var out bytes.Buffer

	cmd := &cobra.Command{}
	cmd.SetOut(&out)
	cmd.SetContext(t.Context())
	AddFlags(cmd.Flags(), false)

	file := bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "agent.yaml"), text)
	bcmtest.Check(t, cmd.ParseFlags([]string{"--config", file, "--data-dir", t.TempDir()}))

	c, err := Load(cmd, false)
	if err == nil {
		err = c.Check(cmd, false, asJSON)
	}

	return out.String(), err
}

func TestCheckTriesTheBucket(t *testing.T) {
	t.Parallel()

	b := s3server.NewBucket(t, s3server.Locking).Writer(t)

	text, err := runCheck(t, b.YAML("lock: compliance", "prefix: /bcm"), false)
	words := strings.Join(strings.Fields(text), " ")

	for _, want := range []string{b.Name + "/bcm/ works", "object lock yes", "lock of 30 days", "no mistakes"} {
		if err != nil || !strings.Contains(words, want) || strings.Contains(text, b.SecretKey) {
			t.Errorf("got %v and\n%s\nwant %q and no secret key", err, text, want)
		}
	}

	t.Log(text)

	var report struct{ Bucket bucketFindings }

	text, err = runCheck(t, b.YAML(), true)
	if err != nil || json.Unmarshal([]byte(text), &report) != nil || len(report.Bucket.Features) == 0 {
		t.Errorf("got %v and\n%s\nwant JSON with the bucket's features", err, text)
	}

	missingFile, unknown := b, b
	missingFile.SecretKeyFile += ".missing"
	unknown.Name = "unknown"

	dead := b
	dead.Endpoint = "https://" + testenv.ReserveAddress(t)

	for wrong, want := range map[s3server.Bucket]int{
		missingFile: usage.ExitUsage,
		unknown:     usage.ExitUsage,
		dead:        usage.ExitFailed,
	} {
		_, err := runCheck(t, wrong.YAML(), false)
		if got := usage.ExitCode(err); got != want {
			t.Errorf("got the exit code %d for %v, want %d", got, err, want)
		}
	}
}

func TestCheckFindsDataOfTheOtherKindOfStorage(t *testing.T) {
	t.Parallel()

	onDisk, inBucket := t.TempDir(), t.TempDir()
	bcmtest.Check(t, os.Mkdir(filepath.Join(onDisk, "blobs"), 0o700))
	bcmtest.WriteFile(t, filepath.Join(onDisk, "blobs", "p1"), "data")
	bcmtest.WriteFile(t, filepath.Join(inBucket, "format"), backend.BucketFormat+"\n")

	withBucket := bucketText(map[string]string{"endpoint": testenv.ReserveAddress(t)})

	for text, want := range map[string]string{
		withBucket + "  dir: " + onDisk: "has the blobs of a storage on a disk",
		"storage:\n  dir: " + inBucket:  "belongs to a storage in a bucket",
	} {
		_, err := runCheck(t, text, false)
		if usage.ExitCode(err) != usage.ExitUsage || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want exit code 2 and %q", err, want)
		}
	}
}
