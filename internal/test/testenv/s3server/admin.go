package s3server

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"

	"bcm/agent/storage/bucket/s3"
	"bcm/internal/backoff"
)

// Admin returns a client with all rights that bypasses proxies. It shares no code with bcm's own.
func (b Bucket) Admin() *minio.Client {
	client, err := minio.New(strings.TrimPrefix(b.Server.Endpoint, "https://"), &minio.Options{
		Creds:     credentials.NewStaticV4(b.Server.AccessKey, b.Server.SecretKey, ""),
		Secure:    true,
		Transport: b.Server.transport,
		Region:    b.Server.region,
	})
	if err != nil {
		panic(err) // Start has made the endpoint
	}

	return client
}

// AdminClient returns bcm's client with all rights for a prefix. It bypasses proxies.
func (b Bucket) AdminClient(t testing.TB, prefix string) *s3.Client {
	t.Helper()

	b.Endpoint = b.Server.Endpoint
	b.AccessKey, b.SecretKey = b.Server.AccessKey, b.Server.SecretKey

	return b.Client(t, prefix)
}

// Versions returns all versions and delete markers below a prefix, with their full keys.
func (b Bucket) Versions(t testing.TB, prefix string) []s3.Object {
	t.Helper()

	var objects []s3.Object

	options := minio.ListObjectsOptions{
		Prefix:       prefix,
		Recursive:    true,
		WithVersions: true,
	}

	for info := range b.Admin().ListObjectsIter(t.Context(), b.Name, options) {
		if info.Err != nil {
			t.Fatal(info.Err)
		}

		objects = append(objects, s3.Object{
			Key:          info.Key,
			VersionID:    info.VersionID,
			Size:         info.Size,
			ETag:         info.ETag,
			Modified:     info.LastModified,
			Latest:       info.IsLatest,
			DeleteMarker: info.IsDeleteMarker,
		})
	}

	return objects
}

// SetDefaultRetention makes a bucket with object lock lock every new object for a day.
func (b Bucket) SetDefaultRetention(t testing.TB) {
	t.Helper()

	b.configure(t, "object-lock", `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>`+
		`<DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>`)
}

// SetLifecycle sets lifecycle rules, which are <Rule> elements. Only MinIO has them, and it refuses
// transitions; [Proxy.Intercept] can pretend those.
func (b Bucket) SetLifecycle(t testing.TB, rules string) {
	t.Helper()

	b.configure(t, "lifecycle", "<LifecycleConfiguration>"+rules+"</LifecycleConfiguration>")
}

func (b Bucket) configure(t testing.TB, setting, document string) {
	t.Helper()

	if _, err := b.Server.call(t.Context(), http.MethodPut, "/"+b.Name+"?"+setting+"=", []byte(document)); err != nil {
		t.Fatal(err)
	}
}

var errStarting = errors.New("the server is still starting")

// call makes a request as the administrator. It waits while the server says that it is starting.
func (s *Server) call(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()

	for {
		answer, err := s.callOnce(ctx, method, path, body)
		if !errors.Is(err, errStarting) || backoff.Sleep(ctx, 50*time.Millisecond) != nil {
			return answer, err
		}
	}
}

func (s *Server) callOnce(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, s.Endpoint+path, nil)
	if err != nil {
		return nil, err
	}

	md5Sum, sha256Sum := md5.Sum(body), sha256.Sum256(body)
	request.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(md5Sum[:]))
	request.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sha256Sum[:]))

	response, err := s.send(signer.SignV4(*request, s.AccessKey, s.SecretKey, "", s.region), body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)

	switch {
	case err != nil:
		return nil, err
	case response.StatusCode == http.StatusServiceUnavailable:
		return nil, fmt.Errorf("%s %s: %w: %s", method, path, errStarting, answer)
	case response.StatusCode >= http.StatusMultipleChoices:
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, answer)
	}

	return answer, nil
}

// send sends a request with a body to the server. After some refusals, MinIO closes the connection
// without announcing it, so the transport must be allowed to repeat the next request on another one.
func (s *Server) send(request *http.Request, body []byte) (*http.Response, error) {
	request.Header["Idempotency-Key"] = nil // not sent
	request.Body, request.ContentLength = http.NoBody, int64(len(body))

	if len(body) > 0 {
		request.Body = io.NopCloser(bytes.NewReader(body))
		request.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	}

	return s.transport.RoundTrip(request)
}
