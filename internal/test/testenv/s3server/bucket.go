package s3server

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"bcm/agent/storage/bucket/s3"
)

// Features says how a bucket is created.
type Features int

// The kinds of buckets.
const (
	Plain     Features = iota
	Versioned          // keeps versions
	Locking            // keeps versions and has object lock
)

// Bucket is a bucket with one way to reach it. [Bucket.Writer] and [Bucket.Proxy] return others.
type Bucket struct {
	Server        *Server
	Endpoint      string
	Name          string
	AccessKey     string
	SecretKey     string
	SecretKeyFile string
	CAFile        string
}

// NewBucket creates a bucket on the shared MinIO.
func NewBucket(t testing.TB, features Features) Bucket {
	t.Helper()

	return Shared(t, MinIO).NewBucket(t, features)
}

// NewBucket creates a bucket, with the administrator's keys. Its data is removed when the test
// ends.
func (s *Server) NewBucket(t testing.TB, features Features) Bucket {
	t.Helper()

	b, err := s.CreateBucket(t.Context(), features)
	if err != nil {
		t.Fatal(err)
	}

	// S3 has no way to delete locked objects.
	t.Cleanup(func() {
		_ = os.RemoveAll(filepath.Join(s.dir, "data", b.Name))
		_ = os.RemoveAll(filepath.Join(s.dir, "versions", b.Name))
	})

	return b
}

// CreateBucket creates a bucket that lasts as long as the server.
func (s *Server) CreateBucket(ctx context.Context, features Features) (Bucket, error) {
	b := Bucket{
		Server:   s,
		Endpoint: s.Endpoint,
		Name:     "test-" + strings.ToLower(rand.Text()[:12]),
		CAFile:   s.CAFile,
	}

	admin := b.Admin()

	err := admin.MakeBucket(ctx, b.Name, minio.MakeBucketOptions{ObjectLocking: features == Locking})
	if err == nil && features == Versioned {
		err = admin.EnableVersioning(ctx, b.Name)
	}
	if err != nil {
		return b, fmt.Errorf("creating a bucket: %w", err)
	}

	return b.withKeys(s.AccessKey, s.SecretKey)
}

func (b Bucket) withKeys(accessKey, secretKey string) (Bucket, error) {
	b.AccessKey, b.SecretKey = accessKey, secretKey
	b.SecretKeyFile = filepath.Join(b.Server.dir, b.Name+"-"+accessKey+".key")

	return b, os.WriteFile(b.SecretKeyFile, []byte(secretKey+"\n"), 0o600)
}

// Config returns the configuration of a client for a prefix.
func (b Bucket) Config(prefix string) s3.Config {
	return s3.Config{
		Endpoint:  b.Endpoint,
		Bucket:    b.Name,
		Prefix:    prefix,
		AccessKey: b.AccessKey,
		SecretKey: s3.Secret(b.SecretKey),
		CA:        b.Server.authority,
	}
}

// Client returns a client for a prefix, which is closed when the test ends.
func (b Bucket) Client(t testing.TB, prefix string) *s3.Client {
	t.Helper()

	return NewClient(t, b.Config(prefix))
}

// NewClient returns a client that is closed when the test ends.
func NewClient(t testing.TB, config s3.Config) *s3.Client {
	t.Helper()

	client, err := s3.New(config)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(client.Close)

	return client
}

// YAML returns the section storage of an agent's configuration. Each setting is a further line
// below bucket, such as "lock: compliance".
func (b Bucket) YAML(settings ...string) string {
	lines := append([]string{
		"endpoint: " + b.Endpoint,
		"name: " + b.Name,
		"access_key: " + b.AccessKey,
		"secret_key_file: " + b.SecretKeyFile,
		"ca_file: " + b.CAFile,
	}, settings...)

	return "storage:\n  bucket:\n    " + strings.Join(lines, "\n    ") + "\n"
}

// Rot changes a byte in MinIO's own file of a large object, near an offset. MinIO then can't read that mebibyte.
func (b Bucket) Rot(t testing.TB, key string, offset int) {
	t.Helper()

	parts, err := filepath.Glob(filepath.Join(b.Server.dir, "data", b.Name, key, "*", "part.1"))
	if err != nil || len(parts) != 1 {
		t.Fatalf("got the files %q of %s and %v, want one file", parts, key, err)
	}

	data, err := os.ReadFile(parts[0])
	if err != nil {
		t.Fatal(err)
	}

	data[offset] ^= 1
	if err := os.WriteFile(parts[0], data, 0o600); err != nil {
		t.Fatal(err)
	}
}
