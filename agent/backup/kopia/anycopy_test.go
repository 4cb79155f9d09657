package kopia

import (
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// twoCopies is a repository with a backup, and a storage with its copy.
type twoCopies struct {
	*testEnv
	second   *storagetest.Storage
	copies   []blob.Copy
	source   string
	snapshot backup.SnapshotID
}

func newTwoCopies(t *testing.T) *twoCopies {
	c := &twoCopies{testEnv: newRepository(t, Options{}), source: t.TempDir()}
	c.second = c.StartAnother("second", disk.Options{})
	c.backUpFiles(20, 2_000)
	c.copyFrom(c.Storage, ns)

	return c
}

func (c *twoCopies) backUpFiles(files, size int) {
	writeRandomFiles(c.t, c.source, files, size)
	c.snapshot = c.backup(c.source).ID
}

func (c *twoCopies) copyFrom(from *storagetest.Storage, namespace string) {
	_, err := c.second.Copy(c.t.Context(), from, namespace)
	noError(c.t, err)
	c.second.Allow("n1", namespace, storage.Read)

	for _, s := range []*storagetest.Storage{from, c.second} {
		c.copies = append(c.copies, blob.Copy{Namespace: namespace, URL: s.URL, HTTP: s.Client("n1")})
	}
}

// quickSwitch soon leaves a storage, but is as patient as ever if no copy answers.
var quickSwitch = blob.Options{SwitchTimeout: 500 * time.Millisecond}

func (c *twoCopies) reader(opt blob.Options) *testEnv {
	r := c.withoutCache()
	r.engine = newEngine(c.t, Options{Storage: opt})
	r.repo.Copies = blob.NewCopies(c.copies...)

	return r
}

// readEverything reads the backup in each way.
func (c *twoCopies) readEverything(r *testEnv) {
	c.t.Helper()

	target := c.t.TempDir()
	for _, dry := range []bool{true, false} {
		exact := backup.Target{Dir: target, Exact: true, DryRun: dry}
		_, err := r.engine.Restore(c.t.Context(), r.repo, c.snapshot, "/", exact, nil)
		noError(c.t, err)
	}

	assertSameTree(c.t, c.source, r.restore(c.snapshot))

	files, _ := filepath.Glob(c.source + "/*/*")
	for _, file := range files {
		got, err := r.download(c.snapshot, strings.TrimPrefix(file, c.source))
		noError(c.t, err)
		content, _ := os.ReadFile(file)
		wantEqual(c.t, file+" is downloaded equal", string(got) == string(content), true)
	}

	all := r.list(backup.Filter{})
	wantEqual(c.t, "the newest snapshot", all[len(all)-1].ID, c.snapshot)
}

// rewriteBlobs changes the files of a storage whose names have a prefix. It removes them for nil.
func rewriteBlobs(t *testing.T, s *storagetest.Storage, prefix string, change func([]byte) []byte) {
	files, _ := filepath.Glob(filepath.Join(s.Dir, "blobs", "*", "*", prefix+"*"))
	wantEqual(t, "there are blobs", len(files) > 0, true)

	for _, file := range files {
		data, err := os.ReadFile(file)
		noError(t, err)

		if data = change(data); data == nil {
			noError(t, os.Remove(file))
		} else {
			noError(t, os.WriteFile(file, data, 0o600))
		}
	}
}

func flipAt(percent int) func([]byte) []byte {
	return func(data []byte) []byte {
		data[len(data)*percent/100] ^= 1
		return data
	}
}

// beforeRequests calls do before a storage serves a request for a blob with the prefix.
func beforeRequests(s *storagetest.Storage, prefix string, do func(*http.Request)) {
	s.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(path.Base(r.URL.Path), prefix) {
				do(r)
			}
			next.ServeHTTP(rw, r)
		})
	})
}

func TestAnyCopyServesDamagedBlobs(t *testing.T) {
	t.Parallel()

	for name, damage := range map[string]func([]byte) []byte{
		"missing": func([]byte) []byte { return nil },
		"cut":     func(data []byte) []byte { return data[:100] },
		"changed": func(data []byte) []byte {
			clear(data[70:]) // after the header
			return data
		},
	} {
		for _, kind := range []string{"p", "q", "xn", keyName} {
			t.Run(name+" "+kind, func(t *testing.T) {
				t.Parallel()

				c := newTwoCopies(t)
				rewriteBlobs(t, c.Storage, kind, damage)
				r := c.reader(blob.Options{})
				c.readEverything(r)
				wantEqual(t, "the storage knows of its loss", len(c.Backend.Lost(ns)) > 0, true)

				r.repo.Copies = nil
				_, err := r.engine.Restore(t.Context(), r.repo, c.snapshot, "/", backup.Target{Dir: t.TempDir()}, nil)
				wantEqual(t, "the damaged copy alone fails", err != nil, true)
			})
		}
	}
}

func TestAnyCopyServesForAFailingStorage(t *testing.T) {
	t.Parallel()

	for name, fault := range map[string]func(*http.Request){
		"unreadable": func(*http.Request) { panic(http.ErrAbortHandler) },
		"hanging":    func(r *http.Request) { <-r.Context().Done() },
	} {
		for _, kind := range []string{"p", "q", "xn", ""} {
			t.Run(name+" "+kind, func(t *testing.T) {
				t.Parallel()

				c := newTwoCopies(t)
				beforeRequests(c.Storage, kind, fault)
				c.readEverything(c.reader(quickSwitch))
			})
		}
	}
}

func TestAnyCopyServesAPartOfAPack(t *testing.T) {
	t.Parallel()

	c := newTwoCopies(t)
	further := newVolumeCluster(c.testEnv, disk.Options{}).extend()
	c.backUpFiles(10, 150_000) // packs of more than one segment
	c.copies = nil
	c.copyFrom(further, volumeName(0))
	c.copyFrom(c.Storage, ns)

	rewriteBlobs(t, c.Storage, "p", flipAt(25))
	rewriteBlobs(t, further, "p", flipAt(5))
	rewriteBlobs(t, c.second, "p", flipAt(80))
	c.readEverything(c.reader(blob.Options{}))
	wantEqual(t, "lost packs", len(further.Backend.Lost(volumeName(0))), 2)

	_, _ = c.second.Scrub(t.Context(), volumeName(0), "scrub") // now only remains are left
	c.readEverything(c.reader(blob.Options{}))
}

func TestAnyCopyIsNotAskedWithoutNeed(t *testing.T) {
	t.Parallel()

	c := newTwoCopies(t)
	beforeRequests(c.second, "", func(r *http.Request) { t.Errorf("the second copy was asked for %s", r.URL) })
	c.readEverything(c.reader(blob.Options{SwitchTimeout: time.Minute}))
}

func TestAnyCopyThatIsBehindProvesNoLoss(t *testing.T) {
	t.Parallel()

	for _, kind := range []string{"", "p"} {
		c := newTwoCopies(t)
		c.backUpFiles(3, 100)
		c.copies[1].Behind = true

		var back atomic.Bool
		beforeRequests(c.Storage, kind, func(*http.Request) {
			if !back.Load() {
				panic(http.ErrAbortHandler)
			}
		})

		r := c.reader(blob.Options{OutageTimeout: time.Millisecond})
		_, err := r.engine.Restore(t.Context(), r.repo, c.snapshot, "/", backup.Target{Dir: t.TempDir()}, nil)
		want(t, "a restore while the first copy is away", err, backup.ErrUnavailable)

		beforeRequests(c.second, kind, func(*http.Request) { back.Store(true) })
		c.readEverything(c.reader(quickSwitch))
	}
}

func TestAnyCopyServesForAnOlderImage(t *testing.T) {
	t.Parallel()

	c := newTwoCopies(t)
	c.backUpFiles(3, 100)
	c.copies[0], c.copies[1] = c.copies[1], c.copies[0]
	c.readEverything(c.reader(blob.Options{}))
}

func TestAnyCopyThatIsGoneSparesIntactFiles(t *testing.T) {
	t.Parallel()

	c := newTwoCopies(t)
	rewriteBlobs(t, c.Storage, "p", flipAt(30))
	c.second.Kill()

	r := c.reader(quickSwitch)
	stats, err := r.engine.Restore(t.Context(), r.repo, c.snapshot, "/", backup.Target{Dir: t.TempDir()}, nil)
	want(t, "restore", err, backup.ErrCorrupt)
	wantEqual(t, "damaged files", stats.ProblemCount, 1)
}
