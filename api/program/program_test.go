package program

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const content = "a program"

func newProgram(t *testing.T) *Program {
	t.Helper()
	file := filepath.Join(t.TempDir(), "bcm")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}

	return New(file, "0.13.0", "amd64")
}

// The line names the script by its hash, and the script names the program.
func TestHashesLeadFromTheLineToTheProgram(t *testing.T) {
	p := newProgram(t)
	line, errLine := p.Line("token", []string{"[fd00::5]:7443", "m-2:7443"}, "--roles backup-client")
	script, errScript := p.Script()
	if err := errors.Join(errLine, errScript); err != nil {
		t.Fatal(err)
	}

	hashOf := func(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
	if !strings.Contains(line, hashOf(script)) || !strings.Contains(script, hashOf(content)) {
		t.Errorf("a hash is missing in\n%s\n%s", line, script)
	}
	if !strings.Contains(line, "'https://[fd00::5]:7443/v1/install'") {
		t.Errorf("a shell would expand the address in %s", line)
	}
}

// stalledWriter is a client that reads nothing until resume is closed.
type stalledWriter struct {
	*httptest.ResponseRecorder
	resume chan struct{}
}

func (w stalledWriter) Write(p []byte) (int, error) {
	<-w.resume
	return w.ResponseRecorder.Write(p)
}

func TestFurtherDownloadsWait(t *testing.T) {
	p := newProgram(t)
	synctest.Test(t, func(t *testing.T) {
		p := New(p.file, p.version, p.arch) // its channel must belong to the bubble
		download := func(ctx context.Context, w http.ResponseWriter) error {
			return p.Serve(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
		}

		resume := make(chan struct{})
		for range maxDownloads {
			go func() { _ = download(t.Context(), stalledWriter{httptest.NewRecorder(), resume}) }()
		}
		synctest.Wait()

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := download(ctx, httptest.NewRecorder()); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want it to wait", err)
		}

		close(resume)
		got := httptest.NewRecorder()
		err := download(t.Context(), got)
		if err != nil || got.Body.String() != content {
			t.Errorf("got %q, %v after the others", got.Body, err)
		}
	})
}
