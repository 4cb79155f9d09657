package command_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/cli/clitest"
)

// interruptingHandler serves a file, and interrupts the first responses after a few bytes.
func interruptingHandler(content, etag string, ranges bool) http.Handler {
	calls := 0
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls++
		if calls > 1 && etag == "changing" {
			w.Header().Set("ETag", `"other"`)
		} else if etag != "" {
			w.Header().Set("ETag", fmt.Sprintf("%q", etag))
		}

		if !ranges {
			r.Header.Del("Range")
		}
		if calls < 4 {
			w = &truncatingWriter{w, 3 * calls}
		}

		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
	})
}

// truncatingWriter closes the connection after a number of bytes.
type truncatingWriter struct {
	http.ResponseWriter
	left int
}

func (c *truncatingWriter) Write(p []byte) (int, error) {
	if len(p) > c.left {
		_, _ = c.ResponseWriter.Write(p[:c.left])
		_ = http.NewResponseController(c.ResponseWriter).Flush()
		panic(http.ErrAbortHandler)
	}

	return c.ResponseWriter.Write(p)
}

func TestDownloadResumes(t *testing.T) {
	const content = "a file of which only parts arrive"
	for name, c := range map[string]struct {
		etag   string
		ranges bool
		code   int
	}{
		"resumed":                   {"same", true, 0},
		"sent again from the start": {"same", false, 0},
		"the file changed":          {"changing", true, 1},
		"can't be resumed":          {"", true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := clitest.New(t)
			w.Handler = interruptingHandler(content, c.etag, c.ranges)
			to := filepath.Join(t.TempDir(), "file")
			got := w.Run("backup", "files", "b1", "/f", "--get", to)

			data, err := os.ReadFile(to)
			if got.Code != c.code {
				t.Errorf("got %+v, want exit code %d", got, c.code)
			}
			if c.code == 0 && string(data) != content {
				t.Errorf("got the file %q (%v), want %q", data, err, content)
			}
			left, err := os.ReadDir(filepath.Dir(to))
			if err != nil || len(left) > 1 {
				t.Errorf("got the files %v (%v), want at most one", left, err)
			}
			if c.code != 0 && len(left) > 0 {
				t.Errorf("got the files %v, want none after a failure", left)
			}
		})
	}
}
