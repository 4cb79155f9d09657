package rights_test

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
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/internal/test/sesamgrid"
)

// The faults. Each one lasts until the next rest, and hits a part of the writes or reports.
const (
	lostRequests = "requests get lost"
	lostAnswers  = "answers get lost"
	lostReports  = "reports get lost"
	killedLeader = "the leader dies after a write"
)

// leader is one life of the manager that plans, and that monitors all servers. Only the state outlives it.
type leader struct {
	*world
	alive context.Context
	kill  context.CancelFunc
}

// lead runs the plan and its orders until the leader is killed.
func (w *world) lead(ctx context.Context) {
	l := &leader{world: w}
	l.alive, l.kill = context.WithCancel(ctx)
	sesamgrid.Lead(l.alive, w.state, l)
}

// delay lets a message travel, so that others can overtake it. It reports whether a fault hits the message.
// The result doesn't depend on the order in which goroutines run.
func (l *leader) delay(message ...any) (isHit bool) {
	n := crc32.ChecksumIEEE(fmt.Append(nil, l.seed, time.Now().UnixNano(), message))
	<-time.After(time.Duration(n) % (20 * time.Millisecond))

	return n%3 == 0
}

func (l *leader) Propose(by string, cmd fsm.Command) error {
	isHit := l.delay(fmt.Sprintf("%T", cmd))
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.alive.Err() != nil || isHit && l.fault == lostReports {
		return sesamgrid.ErrLost
	}

	v := l.state.Now()
	if v.Version() < fsm.Previous && !reduceToOldFormat(v, cmd) {
		return nil
	}

	return l.apply(by, cmd, func() {})
}

// reduceToOldFormat turns a command of today's plan or connector into the one that an old program logged, so that a
// history can build an old state. It returns false if that program logged nothing.
func reduceToOldFormat(v *fsm.View, cmd fsm.Command) bool {
	if report, ok := cmd.(*command.ObserveObjects); ok {
		if report.Kind.Since() > v.Version() {
			return false
		}
		if report.Kind == fsm.ServerACL && v.Version() <= formerFormat { // it knew only the lists of clients
			report.Objects = filter(report.Objects, func(o fsm.Observed) bool { return o.Parent == "" })
		}
	}

	machine.ClearNewerFields(v, cmd)
	_, errTooNew := machine.NewReport(context.Background(), "node:m1", cmd, func() (int, error) {
		return v.Version(), nil
	})

	return errTooNew == nil
}

// RoundTrip passes a request of bcm to its server, and has each write judged.
func (l *leader) RoundTrip(original *http.Request) (*http.Response, error) {
	request, content := *original, []byte(nil)
	if request.Body != nil {
		content = must(io.ReadAll(request.Body))
	}

	request.Body = io.NopCloser(bytes.NewReader(content))
	isHit := l.delay(request.URL, string(content[:min(len(content), 40)]))
	l.mu.Lock()
	defer l.mu.Unlock()

	s, path := l.server(strings.TrimSuffix(request.URL.Hostname(), ".invalid")), request.URL.Path
	switch {
	case l.alive.Err() != nil || request.Context().Err() != nil:
		return nil, sesamgrid.ErrLost
	case !sesamgrid.IsWrite(&request):
		return s.Serve(&request), nil
	case isHit && l.fault == lostRequests:
		return nil, sesamgrid.ErrLost
	}

	before := s.probe()
	response := s.Serve(&request)
	s.writes, s.access = s.writes+1, nil
	l.logf("    bcm on %s: %s %s: %d", s.name, strings.TrimPrefix(path, "/sep/api/"), content, response.StatusCode)
	l.judgeWrite(s, content, before)

	if isHit && l.fault == killedLeader {
		l.kill()
	}
	if isHit && (l.fault == lostAnswers || l.fault == killedLeader) {
		l.logf("    (%s)", l.fault)
		return nil, sesamgrid.ErrLost
	}

	return response, nil
}
