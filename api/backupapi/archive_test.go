package backupapi_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bcm/api/resttest"
)

func TestArchiveAsTar(t *testing.T) {
	env := resttest.Populated(t)
	rec := env.Ask(t, "GET", "/v1/backups/b1/files/archive?path=/d", "")
	switch {
	case rec.Code != 200:
		t.Fatalf("status %d, want 200: %s", rec.Code, rec.Body)
	case rec.Header().Get("Content-Type") != "application/gzip":
		t.Fatalf("Content-Type = %q, want application/gzip", rec.Header().Get("Content-Type"))
	case !strings.Contains(rec.Header().Get("Content-Disposition"), "d.tar.gz"):
		t.Fatalf("Content-Disposition = %q, want it to contain d.tar.gz", rec.Header().Get("Content-Disposition"))
	}

	unpacked, err := gzip.NewReader(rec.Body)
	if err != nil {
		t.Fatal(err)
	}

	in := tar.NewReader(unpacked)
	var got []string
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}

		text, err := io.ReadAll(in)
		if err != nil {
			t.Fatal(err)
		}

		got = append(got, strings.Join([]string{h.Name, h.FileInfo().Mode().String(), h.Linkname, string(text)}, " "))
		switch {
		case h.Uid != 7:
			t.Errorf("h.Uid = %v, want 7", h.Uid)
		case h.Gid != 8:
			t.Errorf("h.Gid = %v, want 8", h.Gid)
		case h.ModTime.Nanosecond() != 123:
			t.Errorf("h.ModTime.Nanosecond() = %v, want 123", h.ModTime.Nanosecond())
		}
	}

	if want := "d/ dtrwxr-xr-x  |d/a.txt -rw-r-----  hello|d/l Lrwxrwxrwx ../a.txt "; strings.Join(got, "|") != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestArchiveAsZip(t *testing.T) {
	env := resttest.Populated(t)
	body := env.Ask(t, "GET", "/v1/backups/b1/files/archive?path=/&format=zip", "").Body.Bytes()
	in, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, f := range in.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err := errors.Join(err, r.Close()); err != nil {
			t.Fatal(err)
		}

		got = append(got, f.Name+" "+f.Mode().String()+" "+string(text))
		if f.Modified.Unix() != 1769904000 {
			t.Errorf("%s: got %v, want f.Modified.Unix() 1769904000", f.Name, f.Modified)
		}
	}

	if want := "a.txt -rw-r----- hello|l Lrwxrwxrwx ../a.txt"; strings.Join(got, "|") != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// If an archive fails in the middle, the connection breaks, so that the client notices.
func TestFailedArchiveBreaksConnection(t *testing.T) {
	env := resttest.Populated(t)
	server := httptest.NewServer(env.API.Handler())
	defer server.Close()
	for _, format := range []string{"tar.gz", "zip"} {
		res, err := download(t.Context(), env, server, "/broken&format="+format)
		if err == nil { // the headers and some data had arrived
			_, err = io.ReadAll(res.Body)
			err = errors.Join(err, res.Body.Close())
		}

		if err == nil {
			t.Errorf("%s: the client saw no error", format)
		}
	}
}

// The server stops creating an archive when the client disconnects.
func TestArchiveStopsWhenClientDisconnects(t *testing.T) {
	env := resttest.Populated(t)
	server := httptest.NewServer(env.API.Handler())
	defer server.Close() // waits for running requests

	ctx, cancel := context.WithCancel(t.Context())
	res, err := download(ctx, env, server, "/endless")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(res.Body, make([]byte, 100)); err != nil {
		t.Error(err)
	}

	cancel()
	if err := res.Body.Close(); err != nil {
		t.Log(err)
	}
}

func download(ctx context.Context, env *resttest.Env, server *httptest.Server, query string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, "GET", server.URL+"/v1/backups/b1/files/archive?path="+query, nil)
	if err != nil {
		return nil, err
	}

	req.Header.Set("Authorization", "Bearer "+env.Token)
	return server.Client().Do(req)
}

func TestBadArchives(t *testing.T) {
	env := resttest.Populated(t)
	for query, status := range map[string]int{
		"path=/../etc":       422,
		"path=/d&format=rar": 422,
		"path=%00":           422,
		"path=/nothing":      404,
	} {
		p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/backups/b1/files/archive?"+query, ""))
		if p.Status != status {
			t.Errorf("%s: got %+v, want status %v", query, p, status)
		}
	}
}
