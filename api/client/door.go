package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/fsm/machine"
	"bcm/pki"
)

// nodeProtocol is the ALPN protocol of agent calls on a manager's member port.
const nodeProtocol = "bcm-agent/1"

// Limits of a node's calls. Unless [Door.SetWait] says otherwise, a manager answers within three
// seconds. If it is silent for longer, the node tries another manager well before the cluster
// considers the node offline.
const (
	doorDial     = 2 * time.Second
	doorQuestion = 5 * time.Second
	doorReport   = 12 * time.Second
	doorAnswer   = 16 << 20 // bytes

	// doorConns is the maximum number of connections to one manager: one for the pending
	// Orders call, one for reports. Without a limit, a node that starts four runs at once
	// would open a connection for each report, and the TLS handshakes would cost more than the
	// reports.
	doorConns = 2
)

// ordersPath is the path of the only call that managers hold back until there is something new.
const ordersPath = "orders"

// errNoManagers is returned when no manager is known.
var errNoManagers = errors.New("no manager is known; name one, or a gossip address")

// Door calls the managers of a node's cluster. It keeps using one manager until that one
// fails, then tries the next. It learns the current managers from the answers. Its methods are
// safe for concurrent use.
type Door struct {
	identity *pki.Holder
	learned  func([]fsm.Peer)
	formats  atomic.Int64  // active version of the managers' state, from their last answer; 0 before the first
	instance string        // see [Door.SetInstance]
	wait     time.Duration // see [Door.SetWait]

	mu    sync.Mutex
	lines []*line
	heard time.Time       // time of the last answer
	names map[string]bool // host names in the managers' certificates
}

// line is the connection to one manager.
type line struct {
	fsm.Peer
	http *http.Client
}

// NewDoor returns a Door to the managers. An entry without an id stands for any manager that
// answers at its address. If learned is not nil, it is called whenever the cluster's list of
// managers changes.
func NewDoor(identity *pki.Holder, managers []fsm.Peer, learned func([]fsm.Peer)) *Door {
	d := &Door{
		identity: identity,
		learned:  learned,
		names:    map[string]bool{},
	}

	managers = slices.Clone(managers)
	rand.Shuffle(len(managers), func(i, j int) { managers[i], managers[j] = managers[j], managers[i] })
	d.Add(managers...)

	return d
}

// Add adds managers to try. It is for when none of the known managers can be reached.
func (d *Door) Add(managers ...fsm.Peer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, m := range managers {
		known := func(l *line) bool { return l.Address == m.Address && (m.ID == "" || l.ID == m.ID) }
		if m.Address != "" && !slices.ContainsFunc(d.lines, known) {
			d.lines = append(d.lines, d.dial(m))
		}
	}
}

func (d *Door) dial(m fsm.Peer) *line { return &line{Peer: m, http: d.speak(nodeProtocol, m)} }

// speak returns an HTTP client for one protocol of a manager's member port.
func (d *Door) speak(protocol string, m fsm.Peer) *http.Client {
	dialer := &net.Dialer{Timeout: doorDial}
	trust := d.identity.ClientTLS(protocol, m.ID)
	verify := trust.VerifyConnection
	trust.VerifyConnection = func(state tls.ConnectionState) error {
		err := verify(state)
		if err == nil {
			d.name(state.PeerCertificates[0].DNSNames)
		}
		return err
	}

	return &http.Client{
		Transport: &http.Transport{
			DialContext:         dialer.DialContext,
			TLSClientConfig:     trust,
			TLSHandshakeTimeout: doorDial,
			MaxConnsPerHost:     doorConns,
			MaxIdleConnsPerHost: doorConns,
			IdleConnTimeout:     time.Minute,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// SetInstance makes every call identify this process, so that managers can detect a second
// process with a copy of the node's directory. Call it before any other method.
func (d *Door) SetInstance(claim fsm.ClaimNode) { d.instance = claim.Header() }

// SetWait lets managers hold each request for orders for that long, in whole seconds, instead of
// the usual three. Call it before any other method.
func (d *Door) SetWait(wait time.Duration) { d.wait = wait }

// Refresh closes idle connections, so that new ones use the current certificate.
func (d *Door) Refresh() {
	for _, l := range d.all() {
		l.http.CloseIdleConnections()
	}
}

// all returns the managers to try, the preferred one first.
func (d *Door) all() []*line {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.lines)
}

// leave makes the next manager the preferred one.
func (d *Door) leave(l *line) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.lines) > 1 && d.lines[0] == l {
		d.lines = append(d.lines[1:], l)
	}
}

// Orders returns what the node should be doing. See agent.Cluster.
func (d *Door) Orders(ctx context.Context, _ string, after uint64) (fsm.Orders, error) {
	var orders fsm.Orders
	question := struct {
		After uint64 `cbor:"after"`
	}{after}
	if err := d.call(ctx, doorQuestion+d.wait, ordersPath, question, &orders); err != nil {
		return fsm.Orders{}, err
	}

	d.formats.Store(int64(max(orders.Formats, 1))) // older managers don't send it; they have version 1
	d.learn(orders.Managers)
	return orders, nil
}

// Report sends a command of the node to the cluster, without the fields that the managers
// can't store yet. See agent.Cluster.
func (d *Door) Report(ctx context.Context, node string, cmd fsm.Command) error {
	entry, err := machine.NewReport(ctx, "node:"+node, cmd, func() (int, error) {
		if d.formats.Load() == 0 {
			if _, err := d.Orders(ctx, node, 0); err != nil {
				return 0, err
			}
		}

		return int(d.formats.Load()), nil
	})
	if err != nil {
		return err
	}

	report := struct {
		Entry fsm.Entry `cbor:"entry"`
	}{entry}
	var result fsm.Result

	return d.call(ctx, doorReport, "report", report, &result)
}

// Progress reports the progress of runs. See agent.Cluster.
func (d *Door) Progress(ctx context.Context, _ string, p []fsm.Progress) error {
	return d.call(ctx, doorQuestion, "progress", p, nil)
}

// AnswerFolder answers a manager's request for a folder. See agent.Cluster.
func (d *Door) AnswerFolder(ctx context.Context, _ string, a fsm.FolderAnswer) error {
	return d.call(ctx, doorQuestion, "folder", a, nil)
}

// call tries the managers one after the other until one answers.
func (d *Door) call(ctx context.Context, limit time.Duration, path string, in, out any) error {
	return d.ask(ctx, limit, path, in, out, func(l *line) *http.Client { return l.http })
}

// ask is like call, but gets the HTTP client for each manager from clientFor.
func (d *Door) ask(
	ctx context.Context,
	limit time.Duration,
	path string,
	in, out any,
	by func(*line) *http.Client,
) error {
	body, err := fsm.Encode(in)
	if err != nil {
		return err
	}

	lines := d.all()
	if len(lines) == 0 {
		return errNoManagers
	}

	var errs []error
	for _, l := range lines {
		err := l.call(ctx, by(l), limit, path, d.headers(path), body, out)
		if err == nil {
			d.hear()
			return nil
		}

		if ctx.Err() != nil {
			return err
		}

		refused := new(fsm.Error)
		if errors.As(err, &refused) && isFinalRefusal(path, refused.Code) {
			d.hear()
			return err
		}

		d.leave(l)
		errs = append(errs, fmt.Errorf("manager at %s: %w", l.Address, err))
	}

	return errors.Join(errs...)
}

// isFinalRefusal reports whether asking another manager is useless after a refusal with this code.
func isFinalRefusal(path string, code fsm.Code) bool {
	if path == renewal && code == fsm.Denied {
		return false
	}

	return !code.NotDone()
}

// headers returns the headers of a request.
func (d *Door) headers(path string) http.Header {
	h := http.Header{"Content-Type": {"application/cbor"}}
	if d.instance != "" {
		h.Set(grid.InstanceHeader, d.instance)
	}
	if path == ordersPath && d.wait > 0 {
		h.Set("Prefer", fmt.Sprintf("wait=%d", d.wait/time.Second))
	}

	return h
}

// call sends the request to one manager.
func (l *line) call(
	ctx context.Context,
	by *http.Client,
	limit time.Duration,
	path string,
	headers http.Header,
	body []byte,
	out any,
) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodPost,
		"https://"+l.Address+"/v1/agent/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	req.Header = headers
	resp, err := by.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	answer, err := io.ReadAll(io.LimitReader(resp.Body, doorAnswer))
	if err != nil {
		return err
	}
	if resp.StatusCode >= 300 {
		return refusal(resp, answer)
	}
	if out == nil {
		return nil
	}

	return fsm.Decode(answer, out)
}

// refusal decodes the error in a manager's answer.
func refusal(resp *http.Response, body []byte) error {
	e := new(fsm.Error)
	err := fsm.Decode(body, e)
	if err != nil || e.Code == "" {
		return fmt.Errorf("answered %s", resp.Status)
	}

	return e
}

// learn replaces the known managers by those that the cluster has now.
func (d *Door) learn(managers []fsm.Peer) {
	if len(managers) == 0 {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	have := make([]fsm.Peer, len(d.lines))
	for i, l := range d.lines {
		have[i] = l.Peer
	}

	isNew := func(m fsm.Peer) bool { return !slices.Contains(have, m) }
	if len(have) == len(managers) && !slices.ContainsFunc(managers, isNew) {
		return
	}

	d.lines = d.merge(managers)
	if d.learned != nil {
		d.learned(slices.Clone(managers))
	}
}

// merge returns the connections to managers: existing ones in their order, then new ones.
// Managers that are no longer listed are dropped.
func (d *Door) merge(managers []fsm.Peer) []*line {
	var lines []*line
	for _, l := range d.lines {
		at := slices.IndexFunc(managers, func(m fsm.Peer) bool {
			return m.Address == l.Address && (l.ID == "" || l.ID == m.ID)
		})
		if at < 0 {
			l.http.CloseIdleConnections()
			continue
		}

		if l.ID == "" {
			l = d.dial(managers[at])
		}

		lines = append(lines, l)
	}

	for _, m := range managers {
		if !slices.ContainsFunc(lines, func(l *line) bool { return l.Peer == m }) {
			lines = append(lines, d.dial(m))
		}
	}

	return lines
}
