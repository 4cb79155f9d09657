package config

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage/bucket/s3"
)

// clientForKeys returns a client of a server that only accepts the access key and token in accepted.
func clientForKeys(t *testing.T, b Bucket, accepted *atomic.Value) *s3.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		key, _, _ = strings.Cut(key, "/")
		hasEncryption := r.Header.Get("X-Amz-Server-Side-Encryption") == b.Encryption

		if key+" "+r.Header.Get("X-Amz-Security-Token") != accepted.Load() || !hasEncryption {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, "<Error><Code>ExpiredToken</Code></Error>")
			return
		}

		w.Header().Set("ETag", `"1"`)
	}))
	t.Cleanup(server.Close)

	b.Endpoint, b.Name = server.URL, "bucket"
	b.AllowHTTP = true
	if err := b.validate(); err != nil {
		t.Fatal(err)
	}

	settings, err := b.ClientConfig()
	if err != nil {
		t.Fatal(err)
	}

	settings.Patience.RetryFor = s3.NoRetry
	client, err := s3.New(settings)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)

	return client
}

func wantUpload(t *testing.T, client *s3.Client, what string) {
	t.Helper()

	if _, err := client.Put(t.Context(), s3.NewUpload("key", []byte("data"))); err != nil {
		t.Errorf("%s: got %v, want an upload", what, err)
	}
}

func TestKeysChangeWithoutARestart(t *testing.T) {
	var accepted atomic.Value
	var client *s3.Client
	path := filepath.Join(t.TempDir(), "credentials")

	for _, c := range []struct{ file, want string }{
		{"[default]\naws_access_key_id = A\naws_secret_access_key = s\n", "A "},
		{"\ufeff[backup]\r\naws_access_key_id=B\r\naws_secret_access_key=s\r\naws_session_token=t==\r\n", "B t=="},
		{"export AWS_ACCESS_KEY_ID=\"C\"\nexport AWS_SECRET_ACCESS_KEY=\"s\"", "C "},
		{"[default]\naws_access_key_id=D\naws_secret_access_key=s\n# old\n[other]\naws_access_key_id=E\n", "D "},
	} {
		if err := os.WriteFile(path, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		if client == nil {
			client = clientForKeys(t, Bucket{CredentialsFile: path, Encryption: "AES256"}, &accepted)
		}

		accepted.Store(c.want)
		wantUpload(t, client, c.file)
	}
}

func TestKeysOfTheMachinesRole(t *testing.T) {
	var accepted atomic.Value
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		key, token, _ := strings.Cut(accepted.Load().(string), " ")
		if !strings.HasSuffix(r.URL.Path, "/backup") {
			fmt.Fprint(w, "backup") // the token of the session, and the list of roles
			return
		}

		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s","Token":%q,"Expiration":%q}`,
			key, token, time.Now().Add(time.Hour).Format(time.RFC3339))
	}))
	t.Cleanup(service.Close)

	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", service.URL)
	for _, name := range []string{
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
	} {
		t.Setenv(name, "")
	}

	client := clientForKeys(t, Bucket{MachineRole: true}, &accepted)
	for _, keys := range []string{"A first", "B second"} {
		accepted.Store(keys)
		wantUpload(t, client, keys)
	}
}

func TestKeysComeFromOnePlace(t *testing.T) {
	for want, b := range map[string]Bucket{
		"machine_role: gives the keys":   {MachineRole: true, AccessKey: "A"},
		"credentials_file: has the keys": {CredentialsFile: "/keys", SecretKeyFile: "/key"},
		"access_key: write the ID":       {},
		"kms_key: needs encryption":      {MachineRole: true, KMSKey: "k"},
	} {
		b.Endpoint, b.Name = "https://s3.example.org", "bucket"
		err := b.validate()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
