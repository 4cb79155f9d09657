package proxy

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"
)

// A request with a body of unknown length takes the way through httputil.ReverseProxy. Both
// ways must give the same result on both sides.
func TestRoundTripDoesWhatTheLibraryDoes(t *testing.T) {
	answers := map[string]http.Header{
		"plain": {"X-A": {"1", "2"}, "Content-Type": {"application/json"}, "Set-Cookie": {"id=7; Path=/sep"}},
		"hops": {
			"Connection":         {"X-Own, close"},
			"X-Own":              {"1"},
			"Keep-Alive":         {"timeout=5"},
			"Proxy-Authenticate": {"Basic"},
			"Upgrade":            {"h2c"},
		},
		"trailers": {"Trailer": {"X-Sum"}},
		"policy":   {"Content-Security-Policy": {"default-src *"}},
	}

	var got http.Header
	var target string
	env, _ := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		got, target = r.Header, r.Method+" "+r.Host+r.RequestURI
		name := strings.TrimPrefix(r.URL.Path, "/")
		maps.Copy(rw.Header(), answers[name])
		rw.WriteHeader(http.StatusAccepted)
		_, _ = io.WriteString(rw, "answer")

		if name == "trailers" {
			rw.Header().Set("X-Sum", "42")
		}
	})

	front, client := env.serve(t)
	ask := func(method, path string, body io.Reader, header http.Header) string {
		req, err := http.NewRequestWithContext(t.Context(), method, front.URL+path, body)
		if err != nil {
			t.Fatal(err)
		}

		req.Header = header.Clone()
		resp, err := client.Do(req)
		if err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
		defer resp.Body.Close()

		data, err := io.ReadAll(resp.Body)
		resp.Header.Del("Date")
		return fmt.Sprint(resp.StatusCode, resp.Header, resp.Trailer, string(data), err, " of ", target, got)
	}

	for _, header := range []http.Header{
		{},
		{
			"User-Agent":    {"sepuiclient"},
			"Accept":        {"a/b", "c/d"},
			"X-Sep-Session": {"mine"},
			"Via":           {"1.0 other"},
			"Origin":        {front.URL},
		},
		{
			"Connection":          {"X-Mine, keep-alive"},
			"X-Mine":              {"1"},
			"Te":                  {"gzip"},
			"Keep-Alive":          {"1"},
			"Proxy-Authorization": {"Basic x"},
			"Proxy-Connection":    {"x"},
		},
		{
			"Forwarded":         {"for=evil"},
			"X-Forwarded-For":   {"evil"},
			"X-Forwarded-Host":  {"evil"},
			"X-Forwarded-Proto": {"evil"},
			"X-Real-Ip":         {"evil"},
			"Bcm-X":             {"1"},
		},
	} {
		for name := range answers {
			for _, method := range []string{"GET", "OPTIONS"} {
				path := "/sesam/sesam-1/" + name + "?a=1;b&c=%zz"
				short := ask(method, path, nil, header)
				long := ask(method, path, struct{ io.Reader }{strings.NewReader("x")}, header)
				if short != long {
					t.Errorf("%s %s %v:\n%s\ninstead of\n%s", method, name, header, short, long)
				}
			}
		}
	}
}

// An answer that comes before the end of the request must arrive, and the rest of the request
// must not be read as the next request: neither when the server answers early, nor when it is
// not running and the proxy answers.
func TestAnswersBeforeTheEndOfTheRequest(t *testing.T) {
	env, server := newTestEnv(t, func(rw http.ResponseWriter, _ *http.Request) {
		rw.WriteHeader(http.StatusUnauthorized)
	})
	front, client := env.serve(t)
	for _, want := range []int{401, 502} {
		conn, err := tls.Dial("tcp", front.Listener.Addr().String(), client.Transport.(*http.Transport).TLSClientConfig)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()

		_ = conn.SetDeadline(time.Now().Add(time.Minute)) // a failure must not hang the run
		in := bufio.NewReader(conn)
		_, err = io.WriteString(conn,
			"POST /sesam/sesam-1/x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n")
		if err != nil {
			t.Fatal(err)
		}

		resp, err := http.ReadResponse(in, nil)
		if err != nil || resp.StatusCode != want {
			t.Fatalf("%v instead of %d: got %v, want no error and status %v", resp, want, err, want)
		}
		if _, err := io.WriteString(conn, "0\r\n\r\nGET / HTTP/1.1\r\nHost: h\r\n\r\n"); err != nil {
			t.Error(err)
		}
		if _, err := io.ReadAll(resp.Body); err != nil {
			t.Error(err)
		}

		// After "Connection: close", net/http may wait for the client to close first.
		if !resp.Close {
			next, err := http.ReadResponse(in, nil)
			if err != nil || next.StatusCode != http.StatusOK {
				t.Errorf("the next request got %+v, %v; want status 200", next, err)
			}
		}

		server.Close()
	}
}

// A client of an event stream waits for its header, and for each event.
func TestEventStreamsAreNotDelayed(t *testing.T) {
	more := make(chan string)
	env, _ := newTestEnv(t, func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Content-Type", "text/event-stream")
		_ = http.NewResponseController(rw).Flush()
		for part := range more {
			_, _ = io.WriteString(rw, part)
			_ = http.NewResponseController(rw).Flush()
		}
	})

	front, client := env.serve(t)
	resp, err := client.Get(front.URL + "/sesam/sesam-1/events")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	for _, part := range []string{"data: 1\n\n", "data: 2\n\n"} {
		more <- part
		buffer := make([]byte, len(part))
		_, err := io.ReadFull(resp.Body, buffer)
		if err != nil || string(buffer) != part {
			t.Errorf("got %q %v, want no error and buffer %q", buffer, err, part)
		}
	}

	close(more)
	rest, err := io.ReadAll(resp.Body)
	if err != nil || len(rest) > 0 {
		t.Errorf("got %q %v, want no error and no rest", rest, err)
	}
}
