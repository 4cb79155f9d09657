package s3_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"bcm/agent/storage/bucket/s3"
	"bcm/internal/test/testenv/s3server"
)

// No request is made.
func TestAddresses(t *testing.T) {
	t.Parallel()

	for _, test := range []struct{ endpoint, name, prefix, want string }{
		{"s3.eu-central-1.amazonaws.com", "backups", "bcm", "backups.s3.eu-central-1.amazonaws.com/bcm/a%2Bb"},
		{"https://s3.amazonaws.com", "with.dots", "", "s3.amazonaws.com/with.dots/a%2Bb"},
		{"HTTPS://Backups.Example.org:443/", "backups", "/a/b/", "backups.example.org/backups/a/b/a%2Bb"},
		{"[::1]:9000", "backups", "/", "[::1]:9000/backups/a%2Bb"},
	} {
		client := s3server.NewClient(t, s3.Config{
			Endpoint:  test.endpoint,
			Bucket:    test.name,
			Prefix:    test.prefix,
			AccessKey: "access",
			SecretKey: "secret",
		})

		if got := client.Address("a+b"); got != "https://"+test.want {
			t.Errorf("got %s, want %+v", got, test)
		}
	}
}

func TestSecretIsNeverPrinted(t *testing.T) {
	t.Parallel()

	config := s3.Config{SecretKey: "very-secret"}
	encoded, _ := json.Marshal(config.SecretKey)

	got := fmt.Sprintf("%v %+[1]v %#[1]v %s %[2]q %s", config, config.SecretKey, encoded)
	if strings.Contains(got, "very-secret") {
		t.Errorf("got %s, want the secret hidden", got)
	}
}
