package resttest

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/clusterapi"
)

// StreamEvent is an event of a stream.
type StreamEvent struct {
	ID, Name string
	Data     map[string]any
}

// Listener is an open event stream. It runs inside a synctest bubble.
type Listener struct {
	t      *testing.T
	Close  context.CancelFunc
	Events chan StreamEvent
	Beats  chan string
	Done   chan struct{}
}

// tap is a response writer that writes into a pipe.
type tap struct {
	header http.Header
	status int
	*io.PipeWriter
}

func (w *tap) Header() http.Header    { return w.header }
func (w *tap) WriteHeader(status int) { w.status = status }
func (w *tap) Flush()                 {}

// Listen opens a stream. Headers are pairs of name and value.
func (env *Env) Listen(t *testing.T, query string, headers ...string) *Listener {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	r := httptest.NewRequestWithContext(ctx, "GET", "/v1/stream"+query, nil)
	r.Header.Set("Authorization", "Bearer "+env.Token)

	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}

	from, to := io.Pipe()
	l := &Listener{
		t:      t,
		Close:  cancel,
		Events: make(chan StreamEvent, 1000),
		Beats:  make(chan string, 1000),
		Done:   make(chan struct{}),
	}

	go func() {
		env.API.Handler().ServeHTTP(&tap{make(http.Header), 200, to}, r)
		to.Close()
		close(l.Done)
	}()

	go l.read(from)
	t.Cleanup(cancel)
	return l
}

func (l *Listener) read(from io.Reader) {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, 1<<20)
	var e StreamEvent
	for lines.Scan() {
		field, value, _ := strings.Cut(lines.Text(), ": ")
		switch {
		case lines.Text() == "":
			if e.Name != "" || e.ID != "" {
				l.Events <- e
			}
			e = StreamEvent{}
		case strings.HasPrefix(lines.Text(), ":"):
			l.Beats <- lines.Text()
		case field == "id":
			e.ID = value
		case field == "event":
			e.Name = value
		case field == "data":
			if err := json.Unmarshal([]byte(value), &e.Data); err != nil {
				l.t.Errorf("event %s: %v", e.Name, err)
			}
		}
	}
}

// All returns the events so far, and their names and object ids as text.
func (l *Listener) All() (events []StreamEvent, short string) {
	time.Sleep(3 * clusterapi.StreamPause)
	synctest.Wait()
	var names []string
	for {
		select {
		case e := <-l.Events:
			events = append(events, e)
			if id, ok := e.Data["id"].(string); ok {
				names = append(names, e.Name+" "+id)
			} else if e.Name != "" {
				names = append(names, e.Name)
			}

			continue
		default:
			return events, strings.Join(names, ", ")
		}
	}
}
