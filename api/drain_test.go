package api_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bcm/api/apitest"
	"bcm/api/rest"
	"bcm/api/resttest"
)

// late is a request body that records whether it was read before the response was sent.
type late struct {
	io.Reader
	answer *httptest.ResponseRecorder
	n      int
	early  bool // it was read before the response was sent
}

func (b *late) Read(p []byte) (int, error) {
	b.early = b.early || !b.answer.Flushed
	n, err := b.Reader.Read(p)
	b.n += n
	return n, err
}

// A client that is redirected or refused early gets the response before the server reads the
// rest of the body, and may finish sending. Without this, curl would miss the response with
// HTTP/2, and when the connection closes after the response.
func TestEarlyResponsesAreDelivered(t *testing.T) {
	env, _ := resttest.WithServer(t, func(http.ResponseWriter, *http.Request) {
		t.Error("a follower sent a request to the server")
	})
	env.ClusterStatus.IsLeader = false

	env.ClusterStatus.LeaderAPI = "leader:7443"
	for path, status := range map[string]int{
		"/v1/nodes/sesam-1/proxy/x": 307,
		"/sesam/sesam-1/x":          307,
		"/v1/nodes/none/proxy/x":    404,
		"/v1/none":                  404,
	} {
		for major, size := range map[int]int64{1: 5 * rest.MaxBody, 2: 2} {
			rec := httptest.NewRecorder()
			body := &late{Reader: io.LimitReader(new(apitest.Pattern), size), answer: rec}
			r := httptest.NewRequestWithContext(t.Context(), "POST", path, body)
			r.ProtoMajor, r.Close = major, major == 1
			r.Header.Set("Authorization", "Bearer "+env.Token)
			env.API.Handler().ServeHTTP(&apitest.Recorder{ResponseRecorder: rec}, r)

			switch {
			case rec.Code != status:
				t.Errorf("HTTP/%d %s: status %d, want %v: %s", major, path, rec.Code, status, rec.Body)
			case body.early:
				t.Errorf("HTTP/%d %s: body.early = true, want false", major, path)
			case int64(body.n) != size:
				t.Errorf("HTTP/%d %s: bytes read = %v, want %v", major, path, int64(body.n), size)
			}
		}
	}
}

func TestUnfinishedRequestTimesOut(t *testing.T) {
	t.Parallel()

	env, _ := resttest.WithServer(t, func(rw http.ResponseWriter, _ *http.Request) {
		rw.WriteHeader(http.StatusUnauthorized)
	})
	front, client := env.ServeHTTPS(t)
	conn, err := tls.Dial("tcp", front.Listener.Addr().String(), client.Transport.(*http.Transport).TLSClientConfig)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	_, err = io.WriteString(conn, "POST /sesam/sesam-1/x HTTP/1.1\r\nHost: h\r\nContent-Length: 10\r\n\r\nx")
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.SetReadDeadline(time.Now().Add(10 * rest.DrainTimeout)); err != nil {
		t.Fatal(err)
	}

	got, err := io.ReadAll(conn)
	if err != nil || !strings.HasPrefix(string(got), "HTTP/1.1 401") {
		t.Errorf("got %q %v, want no error and it to begin with %q", got, err, "HTTP/1.1 401")
	}
}
