package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/minio/minio-go/v7"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

// blobPlace is where a storage keeps its blobs. Tests change them there behind its back.
type blobPlace interface {
	blobs(t *testing.T, namespace string) map[string][]byte
	overwrite(t *testing.T, namespace, name string, content []byte)
	remove(t *testing.T, namespace, name string)
	hide(t *testing.T, namespace, name string) (show func())
}

// exposedStorage is a storage with access to its blobs.
type exposedStorage struct {
	blobPlace
	start, stop func()
}

// newExposedStorage starts a storage with the label place=disk or place=bucket. The bucket has
// neither versions nor locks, which would keep the damage away from the storage.
func newExposedStorage(g *testGrid, name, place string) *exposedStorage {
	dir := filepath.Join(g.t.TempDir(), name)
	config := "storage:\n"
	s := &exposedStorage{blobPlace: diskPlace(filepath.Join(dir, "storage", "blobs"))}

	if place == "bucket" {
		p := &bucketPlace{bucket: s3server.NewBucket(g.t, s3server.Plain)}
		proxy := p.bucket.Proxy(g.t)
		proxy.Intercept(p.answerHidden)
		config = proxy.Bucket.YAML("prefix: "+bucketPrefix, "region: "+s3server.Region)
		s.blobPlace = p
	}

	config += fmt.Sprintf("  min_age: 1s\nlabels: {place: %s}\n", place)
	args := []string{
		"--config", bcmtest.WriteFile(g.t, dir+".yaml", config), "--name", name, "--data-dir", dir,
		"--roles", fsm.RoleStorage, "--listen-storage", g.host + ":0",
		"--join", g.token(1, fsm.RoleStorage) + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://"),
	}
	s.start = func() {
		stop := g.agent(args...)
		s.stop = func() { stop(syscall.SIGTERM) }
		g.statusOf(name, "online")
	}
	s.start()

	return s
}

// diskPlace is the directory with the namespaces of a storage.
type diskPlace string

// blobHeaderBytes is the size of the header that a blob's file begins with.
const blobHeaderBytes = 64

func (p diskPlace) files(t *testing.T, namespace, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(string(p), namespace, "*", pattern))
	check(t, err)

	return paths
}

func (p diskPlace) blobs(t *testing.T, namespace string) map[string][]byte {
	all := make(map[string][]byte)
	for _, path := range p.files(t, namespace, "*") {
		data, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ELOOP) { // an ended session, or blobUnreadable
			continue
		}

		check(t, err)
		all[filepath.Base(path)] = data[min(len(data), blobHeaderBytes):]
	}

	return all
}

func (p diskPlace) overwrite(t *testing.T, namespace, name string, content []byte) {
	path := p.files(t, namespace, name)[0]
	old, err := os.ReadFile(path)
	check(t, err)

	if len(content) > 0 {
		content = append(old[:blobHeaderBytes], content...)
	}

	check(t, os.Chmod(path, 0o600))
	check(t, os.WriteFile(path, content, 0o600))
}

func (p diskPlace) remove(t *testing.T, namespace, name string) {
	check(t, os.Remove(p.files(t, namespace, name)[0]))
}

func (p diskPlace) hide(t *testing.T, namespace, name string) (show func()) {
	path := p.files(t, namespace, name)[0]
	aside := filepath.Join(string(p), "..", "..", namespace+name)
	check(t, os.Rename(path, aside))

	return func() { _ = os.Rename(aside, path) } // the judge sees it if this fails
}

// bucketPlace is the bucket of a storage.
type bucketPlace struct {
	bucket s3server.Bucket
	hidden sync.Map // keys of objects
}

func objectKey(namespace, name string) string {
	return bucketPrefix + "blobs/" + namespace + "/" + name
}

func (p *bucketPlace) blobs(t *testing.T, namespace string) map[string][]byte {
	all := make(map[string][]byte)
	admin, prefix := p.bucket.Admin(), objectKey(namespace, "")

	for listed := range admin.ListObjects(t.Context(), p.bucket.Name, minio.ListObjectsOptions{Prefix: prefix}) {
		check(t, listed.Err)
		o, err := admin.GetObject(t.Context(), p.bucket.Name, listed.Key, minio.GetObjectOptions{})
		check(t, err)

		data, err := io.ReadAll(o)
		check(t, o.Close())
		if minio.ToErrorResponse(err).StatusCode != http.StatusNotFound {
			check(t, err)
			all[strings.TrimPrefix(listed.Key, prefix)] = data
		}
	}

	return all
}

func (p *bucketPlace) overwrite(t *testing.T, namespace, name string, content []byte) {
	admin, key := p.bucket.Admin(), objectKey(namespace, name)
	old, err := admin.StatObject(t.Context(), p.bucket.Name, key, minio.StatObjectOptions{})
	check(t, err)

	options := minio.PutObjectOptions{UserMetadata: old.UserMetadata}
	_, err = admin.PutObject(t.Context(), p.bucket.Name, key, bytes.NewReader(content), int64(len(content)), options)
	check(t, err)
}

func (p *bucketPlace) remove(t *testing.T, namespace, name string) {
	key := objectKey(namespace, name)
	check(t, p.bucket.Admin().RemoveObject(t.Context(), p.bucket.Name, key, minio.RemoveObjectOptions{}))
}

func (p *bucketPlace) hide(_ *testing.T, namespace, name string) (show func()) {
	p.hidden.Store(objectKey(namespace, name), true)

	return func() { p.hidden.Delete(objectKey(namespace, name)) }
}

// answerHidden answers requests that read a hidden object.
func (p *bucketPlace) answerHidden(w http.ResponseWriter, r *http.Request) bool {
	_, hidden := p.hidden.Load(strings.TrimPrefix(r.URL.Path, "/"+p.bucket.Name+"/"))
	if !hidden || r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}

	s3server.WriteError(w, http.StatusNotFound, "NoSuchKey", "The specified key does not exist.")

	return true
}
