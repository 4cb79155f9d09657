package rights_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/sesam"
	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// readInterval is long, so that the pauses after failures cost few reads.
const readInterval = 30 * time.Second

// The faults. Each one lasts until the next rest, and hits a part of the writes or reports.
const (
	lostRequests = "requests get lost"
	lostAnswers  = "answers get lost"
	lostReports  = "reports get lost"
	killedLeader = "the leader dies after a write"
)

var errLost = errors.New("the connection was lost")

// leader is one life of the manager that plans, and that monitors all servers. Only the state outlives it.
type leader struct {
	*world
	alive context.Context
	kill  context.CancelFunc
	role  *sesam.Role
	begun map[string]bool
	work  sync.WaitGroup
}

// lead runs the plan and its orders until the leader is killed.
func (w *world) lead(ctx context.Context) {
	l := &leader{world: w, begun: make(map[string]bool)}
	l.alive, l.kill = context.WithCancel(ctx)
	l.role = sesam.New(sesam.Config{
		Log:          hclog.NewNullLogger(),
		ReadInterval: readInterval,
		Node:         "m1",
		Transport:    l,
		Report:       func(_ context.Context, cmd fsm.Command) error { return l.propose("node:m1", cmd) },
	})

	defer l.role.Close()
	defer l.work.Wait()

	for l.alive.Err() == nil {
		v := w.state.Now()
		cmds, next := plan.Sync(v, time.Now())
		for _, cmd := range cmds {
			_ = l.propose("plan:sync", cmd) // a refused command is planned again
		}

		l.hand(dispatch.Orders(v, "m1"))
		if next.IsZero() || len(cmds) > 0 {
			next = time.Now().Add(time.Second)
		}

		select {
		case <-v.Stale():
		case <-time.After(time.Until(next)):
		case <-l.alive.Done():
		}
	}
}

// delay lets a message travel, so that others can overtake it. It reports whether a fault hits the message.
// The result doesn't depend on the order in which goroutines run.
func (l *leader) delay(message ...any) (isHit bool) {
	n := crc32.ChecksumIEEE(fmt.Append(nil, l.seed, time.Now().UnixNano(), message))
	<-time.After(time.Duration(n) % (20 * time.Millisecond))

	return n%3 == 0
}

func (l *leader) propose(by string, cmd fsm.Command) error {
	isHit := l.delay(fmt.Sprintf("%T", cmd))
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.alive.Err() != nil || isHit && l.fault == lostReports {
		return errLost
	}

	return l.apply(by, cmd, func() {})
}

// hand starts the new orders. The test's secrets are not encrypted.
func (l *leader) hand(orders fsm.Orders) {
	for _, o := range orders.Items {
		for i := range o.Servers {
			o.Servers[i].Password = string(o.Servers[i].Sealed)
			o.Servers[i].Ports = nil // the check of certificates would use the real network
		}

		if id := fmt.Sprint(o.ID, o.Attempt); o.Kind.Standing() {
			l.role.Keep(o, orders.At())
		} else if !l.begun[id] {
			l.begun[id] = true
			l.work.Go(func() { l.carryOut(o) })
		}
	}
}

func (l *leader) carryOut(o fsm.Order) {
	o.Steps = slices.Clone(o.Steps)
	for i := range o.Steps {
		o.Steps[i].Secret = string(o.Steps[i].Sealed)
	}

	out, err := l.role.Do(l.alive, o, func(fsm.Progress) {})
	if out.Status = fsm.Succeeded; err != nil {
		out.Status, out.Error = fsm.Failed, err.Error()
	}

	for err = errLost; errors.Is(err, errLost) && l.alive.Err() == nil; {
		err = l.propose("node:m1", &command.FinishJob{ID: o.ID, Attempt: o.Attempt, Outcome: out})
	}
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
		return nil, errLost
	case !isWrite(request.Method, path):
		return s.serve(&request), nil
	case isHit && l.fault == lostRequests:
		return nil, errLost
	}

	before := s.probe()
	response := s.serve(&request)
	s.writes, s.access = s.writes+1, nil
	l.logf("    bcm on %s: %s %s: %d", s.name, strings.TrimPrefix(path, "/sep/api/"), content, response.StatusCode)
	l.judgeWrite(s, content, before)

	if isHit && l.fault == killedLeader {
		l.kill()
	}
	if isHit && (l.fault == lostAnswers || l.fault == killedLeader) {
		l.logf("    (%s)", l.fault)
		return nil, errLost
	}

	return response, nil
}

func isWrite(method, path string) bool {
	isOther := strings.Contains(path, "/find") || strings.Contains(path, "/auth/") ||
		strings.Contains(path, "/bcm-ext/")
	return method != http.MethodGet && !isOther || strings.HasSuffix(path, "/delete")
}
