package proxy

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	auditWait       = time.Second // how long an answer waits for its audit row
	maxAuditedBody  = 16 << 10    // bytes of a request in which the name of its object is looked for
	maxAuditedValue = 100         // bytes of a name
	maxAuditedPath  = 300
)

// auditBudget bounds the rows for pass-through, which anybody may send. Failures need no account on the
// server, so they have a smaller budget of their own.
type auditBudget struct {
	successes, failures *rate.Limiter
	omitted             atomic.Int64 // since the last row
}

func newAuditBudget() *auditBudget {
	return &auditBudget{successes: rate.NewLimiter(1, 1000), failures: rate.NewLimiter(rate.Every(time.Minute), 60)}
}

func (b *auditBudget) allows(result fsm.Code) bool {
	if result == "" {
		return b.successes.Allow()
	}
	return b.failures.Allow()
}

var (
	// routinePath matches searches, which SEP sesam takes by POST, and the calls for sessions.
	routinePath = regexp.MustCompile(`^/sep/api/(v2/)?\w+/(find\w*|filter|count|get|login|logout)/?$`)
	// deletionPath matches the calls whose whole body may be the key of an object.
	deletionPath = regexp.MustCompile(`/(delete|remove|forceRemove)\w*/?$`)
)

// needsAudit reports whether the audit trail gets the answer to the request.
func (q *Request) needsAudit() bool {
	return MayChangeServer(q.r) && (q.user != nil || !routinePath.MatchString(q.path))
}

// recordAnswer writes the audit row of the request, once. status is 0 if the server has not answered.
func (q *Request) recordAnswer(status int) {
	if !q.audited {
		return
	}

	q.audited = false
	cmd := &command.RecordAnswer{Server: q.node.ID, Result: resultOfStatus(status), Detail: q.describeAnswer(status)}
	if self, ok := q.view.Nodes.Find(q.Name); ok {
		cmd.Manager = self.ID
	}

	switch {
	case q.user != nil:
		cmd.User = q.user.Name()
	case status == http.StatusUnauthorized: // many clients send their password only after this answer
		return
	case !q.auditBudget.allows(cmd.Result):
		q.auditBudget.omitted.Add(1)
		return
	default:
		if n := q.auditBudget.omitted.Swap(0); n > 0 {
			cmd.Detail += fmt.Sprintf("; earlier pass-through requests without a row: %d", n)
		}
	}

	q.applyAnswer(cmd)
}

// applyAnswer waits only briefly: the server has acted, so the client needs its answer also without a leader.
func (p *Proxy) applyAnswer(cmd *command.RecordAnswer) {
	ctx, done := context.WithTimeout(context.Background(), reportTimeout)
	go func() {
		defer done()
		if _, err := p.Cluster.Apply(ctx, "system:proxy", cmd); err != nil {
			p.Log.Warn("answer of a server not recorded in the audit trail", "server", cmd.Server,
				"user", cmd.User, "answer", cmd.Detail, "error", err)
		}
	}()

	select {
	case <-ctx.Done():
	case <-time.After(auditWait):
	}
}

func (q *Request) describeAnswer(status int) string {
	answer := "no answer"
	if status != 0 {
		answer = strings.TrimSpace(fmt.Sprint(status, " ", http.StatusText(status)))
	}

	path, _, _ := strings.Cut(q.path, ";") // a parameter may be a session
	parts := []string{answer + " for " + q.r.Method + " " + fsm.Truncate(path, maxAuditedPath)}
	parts = append(parts, objectNames(q.body.beginning(), deletionPath.MatchString(path))...)
	if q.user != nil {
		return strings.Join(parts, ", ") + ", as " + q.account.Account
	}

	text := strings.Join(parts, ", ") + ", by pass-through from " + q.clientIP
	account, _, ok := q.r.BasicAuth()
	if ok && q.r.Header.Get(sessionHeader)+q.r.Header.Get("Cookie") == "" { // a session may go before it
		text += fmt.Sprintf(" as %q", fsm.Truncate(account, maxAuditedValue))
	}

	return text
}

func resultOfStatus(status int) fsm.Code {
	switch {
	case status == http.StatusSwitchingProtocols, status/100 == 2:
		return ""
	case status/100 != 4: // the server may have made the change all the same
		return fsm.OutcomeUnknown
	}

	return cmp.Or(map[int]fsm.Code{
		http.StatusUnauthorized:    fsm.Unauthorized,
		http.StatusForbidden:       fsm.Denied,
		http.StatusNotFound:        fsm.NotFound,
		http.StatusConflict:        fsm.Conflict,
		http.StatusTooManyRequests: fsm.Exhausted,
	}[status], fsm.Invalid)
}

// namingMembers are the only members of a request that are recorded; others may be secret.
var namingMembers = []string{"name", "id", "taskName", "savesetId", "object"}

// objectNames returns the members of a JSON body that name its object, or the first object of a list. The
// body may be cut off. mayBeKey says that a body of a single value is the object's key.
func objectNames(body []byte, mayBeKey bool) (names []string) {
	add := func(member string, value any) {
		switch value.(type) {
		case string, json.Number:
			names = append(names, fmt.Sprintf("%s %q", member, fsm.Truncate(fmt.Sprint(value), maxAuditedValue)))
		}
	}

	in := json.NewDecoder(bytes.NewReader(bytes.TrimLeft(body, "[ \t\r\n")))
	in.UseNumber()

	first, err := in.Token()
	if err == nil && mayBeKey {
		add("key", first)
	}

	for first == json.Delim('{') && in.More() && len(names) < len(namingMembers) {
		var value any
		member, err := in.Token()
		if err != nil || in.Decode(&value) != nil {
			break
		}
		if name := fmt.Sprint(member); slices.Contains(namingMembers, name) {
			add(name, value)
		}
	}

	return names
}
