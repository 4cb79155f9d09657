package cluster_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/cluster"
	"bcm/fsm"
)

// Diagnostic data is needed most when something is wrong: it includes why a manager is not
// ready, and an unreachable manager is reported once.
func TestDebugWithUnavailableManagers(t *testing.T) {
	w := clitest.New(t)
	at := map[string]string{"m1": w.Server.URL, "m2": clitest.UnusedAddress(t)}
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case path == "/readyz":
			http.Error(out, "[-]leader term 2", http.StatusServiceUnavailable)
		case path == "/v1/cluster":
			fmt.Fprint(out, `{"members":[{"name":"m1"},{"name":"m2"}]}`)
		case strings.HasPrefix(path, "/v1/nodes/"):
			fmt.Fprintf(out, `{"roles":[%q],"address":%q}`,
				fsm.RoleManager, strings.TrimPrefix(at[filepath.Base(path)], "https://"))
		default:
			fmt.Fprint(out, "something")
		}
	})

	file := filepath.Join(t.TempDir(), "debug.tar.gz")
	got := w.Run("operator", "debug", file, "--for", "1ms")
	if got.Code != 0 {
		t.Errorf("%+v", got)
	}
	if strings.Count(got.Err, "m2: no manager answers") != 1 || strings.Count(got.Err, "\n") != 2 {
		t.Errorf("got the message %q, want two lines, one of them about m2", got.Err)
	}

	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	zipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}

	files := make(map[string]string)
	for in := tar.NewReader(zipped); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		data, readErr := io.ReadAll(in)
		if err = errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}

		files[h.Name] = string(data)
	}

	if got, want := files["bcm-debug/m1/ready.txt"], "[-]leader term 2\n"; got != want {
		t.Errorf("ready.txt has %q, want %q", got, want)
	}
	if files["bcm-debug/missing.txt"] == "" || len(files) != cluster.DiagnosticFiles+1 {
		t.Errorf("got the files %q, want %d and missing.txt", files, cluster.DiagnosticFiles)
	}
}
