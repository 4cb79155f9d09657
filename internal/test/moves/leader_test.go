package moves_test

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/internal/test/sesamgrid"
)

// fault happens right after a server has carried out a call.
type fault string

const (
	lostAnswer     fault = "lost answer"
	killedLeader   fault = "killed leader"
	sourceDies     fault = "A dies"
	targetDies     fault = "B dies"
	sourceRestarts fault = "A restarts"
	targetRestarts fault = "B restarts"
)

// call is a request of bcm.
type call struct {
	text           string // such as "B clients/create {…}"
	isWrite, isJob bool
}

// leader is one life of the manager. Only the state outlives it.
type leader struct {
	*world
	alive context.Context
	kill  context.CancelFunc
}

func (w *world) lead(ctx context.Context) {
	for ctx.Err() == nil {
		l := &leader{world: w}
		l.alive, l.kill = context.WithCancel(ctx)

		w.mu.Lock()
		outage := w.outage
		w.leader, w.outage = l, 0
		w.mu.Unlock()

		<-time.After(outage)
		sesamgrid.Lead(l.alive, w.state, l)
	}
}

// delay lets a message travel, for a time that doesn't depend on the order in which goroutines run.
func (l *leader) delay(message any) {
	n := crc32.ChecksumIEEE(fmt.Append(nil, l.seed, message))
	<-time.After(time.Duration(n) % (20 * time.Millisecond))
}

func (l *leader) Propose(by string, cmd fsm.Command) error {
	l.delay(fmt.Sprintf("%T", cmd))
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.alive.Err() != nil {
		return sesamgrid.ErrLost
	}
	return l.apply(by, cmd)
}

// RoundTrip passes a request to its server, and has each write of a move or a change judged.
func (l *leader) RoundTrip(original *http.Request) (response *http.Response, _ error) {
	request, content := new(*original), []byte(nil)
	if request.Body != nil {
		content = must(io.ReadAll(request.Body))
	}

	request.Body = io.NopCloser(bytes.NewReader(content))
	l.delay(request.URL)
	l.mu.Lock()
	defer l.mu.Unlock()

	s, order := l.servers[strings.TrimSuffix(request.URL.Hostname(), ".invalid")], sesamgrid.OrderOf(request)
	if l.alive.Err() != nil || request.Context().Err() != nil || !s.diedAt.IsZero() {
		return nil, sesamgrid.ErrLost
	}

	c := call{isJob: order != "" && order != fsm.SyncOrder}
	c.text = fmt.Sprintf("%s %s %s", s.Name, strings.TrimPrefix(request.URL.Path, "/sep/api/v2/"), content)
	if c.isWrite = c.isJob && sesamgrid.IsWrite(request); c.isWrite {
		before := s.observe()
		response = s.Serve(request)
		l.logf("    %s: %d", c.text, response.StatusCode)
		l.judgeWrite(s, before, s.observe())
	} else {
		response = s.Serve(request)
	}

	if l.onCall != nil && l.suffer(l.onCall(c), c) || !s.diedAt.IsZero() {
		return nil, sesamgrid.ErrLost
	}

	return response, nil
}

// suffer reports whether the answer gets lost.
func (l *leader) suffer(f fault, c call) bool {
	switch f {
	case "":
		return false
	case killedLeader:
		l.kill()
	case sourceDies, sourceRestarts:
		l.a.die()
	case targetDies, targetRestarts:
		l.b.die()
	}

	l.logf("(%s after %.50s)", f, c.text)
	return f == lostAnswer || f == killedLeader
}

// after lets something happen once, after the next call that begins with a text.
func (w *world) after(prefix string, happen func()) {
	w.onCall = func(c call) fault {
		if strings.HasPrefix(c.text, prefix) {
			w.onCall = nil
			happen()
		}

		return ""
	}
}
