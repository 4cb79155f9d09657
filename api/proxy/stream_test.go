package proxy

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bcm/api/apitest"
)

// Each read and write gets a deadline, which is cleared afterwards: one that stayed would
// limit the pauses of the other side, or the next request of the connection.
func TestDeadlinesOfStreams(t *testing.T) {
	rec := apitest.NewRecorder()
	part := func() io.Reader { return strings.NewReader(strings.Repeat("a", 2*httpBufferSize)) }
	in := httptest.NewRequestWithContext(t.Context(), "POST", "/", io.MultiReader(part(), part()))
	out, r, body := startStreaming(rec, in, nil)
	if _, err := io.Copy(out, r.Body); err != nil {
		t.Fatal(err)
	}

	for name, deadlines := range map[string][]time.Time{"reading": rec.Reads, "writing": rec.Writes} {
		if len(deadlines) < 4 || len(deadlines)%2 != 0 {
			t.Errorf("%s: %v", name, deadlines)
		}

		for i, at := range deadlines {
			set := i%2 == 0
			if set == at.IsZero() || set && time.Until(at) > idleTimeout {
				t.Errorf("%s: deadline %d is %v", name, i, at)
			}
		}
	}

	switch {
	case out.bytesWritten != 4*httpBufferSize:
		t.Errorf("out.bytesWritten = %v, want %v", out.bytesWritten, 4*httpBufferSize)
	case body.bytesRead.Load() != 4*httpBufferSize:
		t.Errorf("body.bytesRead = %v, want %v", body.bytesRead.Load(), 4*httpBufferSize)
	case body.failed.Load():
		t.Error("body.failed = true, want false")
	}

	before := len(rec.Reads)
	if err := body.Close(); err != nil {
		t.Error(err)
	}

	_, _ = body.Read(make([]byte, 1))
	if len(rec.Reads) != before {
		t.Error("a closed body sets a deadline for the next request on its connection")
	}
}

// A transport may read a body after the handler has returned, when the response of HTTP/2 does
// not exist any more.
func TestReleasedBodiesSetNoDeadlines(t *testing.T) {
	rec := apitest.NewRecorder()
	in := httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader("body"))
	in.ProtoMajor = 2
	_, r, body := startStreaming(rec, in, nil)
	body.release()

	_, err := io.Copy(io.Discard, r.Body)
	if err != nil || len(rec.Reads) > 0 {
		t.Errorf("%v, deadlines %v", err, rec.Reads)
	}
}

func TestLargeBodiesInBothDirections(t *testing.T) {
	const size = 5 << 20
	env, _ := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(rw).EnableFullDuplex()
		if _, err := io.Copy(rw, r.Body); err != nil {
			t.Error(err)
		}
	})

	front, client := env.serve(t)
	for _, path := range paths {
		sent, got := sha256.New(), sha256.New()
		body := io.TeeReader(io.LimitReader(new(apitest.Pattern), size), sent)
		req, err := http.NewRequestWithContext(t.Context(), "POST", front.URL+path+"/echo", body)
		if err != nil {
			t.Fatal(err)
		}

		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}

		n, err := io.Copy(got, resp.Body)
		resp.Body.Close()
		switch {
		case err != nil:
			t.Errorf("%s: got %v, want no error", path, err)
		case n != size:
			t.Errorf("%s: n = %v, want %v", path, n, size)
		case fmt.Sprint(sent.Sum(nil)) != fmt.Sprint(got.Sum(nil)):
			t.Errorf("%s: checksum = %q, want %q", path, fmt.Sprint(sent.Sum(nil)), fmt.Sprint(got.Sum(nil)))
		}
	}
}
