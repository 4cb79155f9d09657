package agentclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/internal/admission"
	"bcm/pki"
)

// nodeProtocol is the ALPN protocol of agent calls on a manager's member port.
const nodeProtocol = "bcm-agent/1"

// Limits of a node's calls. Unless [Client.SetWait] says otherwise, a manager answers within
// three seconds. If it is silent for longer, the node tries another manager well before the cluster
// considers the node offline.
const (
	agentDialTimeout   = 2 * time.Second
	agentCallTimeout   = 5 * time.Second
	agentReportTimeout = 12 * time.Second
	maxAgentResponse   = 16 << 20 // bytes

	// maxConnsPerManager is the maximum number of connections to one manager: one for the pending
	// Orders call, one for reports. Without a limit, a node that starts four runs at once
	// would open a connection for each report, and the TLS handshakes would cost more than the
	// reports.
	maxConnsPerManager = 2
)

// ordersPath is the path of the only call that managers hold back until there is something new.
const ordersPath = "orders"

// errNoManagers is returned when no manager is known.
var errNoManagers = errors.New("no manager is known; name one, or a gossip address")

// Client calls the managers of a node's cluster. It keeps using one manager until that one
// fails, then tries the next. It learns the current managers from the answers. Its methods are
// safe for concurrent use.
type Client struct {
	identity   *pki.Holder
	onManagers func([]fsm.Peer)
	formats    atomic.Int64      // active version of the managers' state, from their last answer; 0 before the first
	instance   string            // see [Client.SetInstance]
	clock      func(http.Header) // see [Client.SetClock]
	wait       time.Duration     // see [Client.SetWait]

	connected atomic.Bool               // the last request for orders was answered
	returnAt  atomic.Pointer[time.Time] // see [Client.stayAway]

	mu         sync.Mutex
	conns      []*managerConn
	learned    []fsm.Peer      // the last argument of onManagers
	lastAnswer time.Time       // time of the last answer
	hostNames  map[string]bool // host names in the managers' certificates
}

// New returns a Client of the managers. An entry without an id stands for any
// manager that answers at its address. If learned is not nil, it is called whenever the list for the
// next start changes: the cluster's managers, after other addresses if the node depends on those.
func New(identity *pki.Holder, managers []fsm.Peer, learned func([]fsm.Peer)) *Client {
	c := &Client{
		identity:   identity,
		onManagers: learned,
		learned:    slices.Clone(managers),
		hostNames:  map[string]bool{},
	}

	for _, m := range managers {
		if m.ID == "" { // the advertised addresses have failed before
			c.Add(m)
		}
	}

	managers = slices.Clone(managers)
	rand.Shuffle(len(managers), func(i, j int) { managers[i], managers[j] = managers[j], managers[i] })
	c.Add(managers...)

	return c
}

// Add adds managers to try. It is for when none of the known managers can be reached.
func (c *Client) Add(managers ...fsm.Peer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range managers {
		known := func(conn *managerConn) bool { return conn.Address == m.Address && (m.ID == "" || conn.ID == m.ID) }
		if m.Address != "" && !slices.ContainsFunc(c.conns, known) {
			c.conns = append(c.conns, c.newConn(m))
		}
	}
}

func (c *Client) newConn(m fsm.Peer) *managerConn {
	return &managerConn{Peer: m, http: c.newHTTPClient(nodeProtocol, m)}
}

// newHTTPClient returns an HTTP client for one protocol of a manager's member port.
func (c *Client) newHTTPClient(protocol string, m fsm.Peer) *http.Client {
	trust := c.identity.ClientTLS(protocol, m.ID)
	verify := trust.VerifyConnection
	trust.VerifyConnection = func(state tls.ConnectionState) error {
		err := verify(state)
		if err == nil {
			c.recordHostNames(state.PeerCertificates[0].DNSNames)
		}
		return err
	}

	return &http.Client{
		Transport: &http.Transport{
			DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				return c.connect(ctx, address, trust)
			},
			MaxConnsPerHost:     maxConnsPerManager,
			MaxIdleConnsPerHost: maxConnsPerManager,
			IdleConnTimeout:     time.Minute,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// SetInstance makes every call identify this process, so that managers can detect a second
// process with a copy of the node's directory. Call it before any other method.
func (c *Client) SetInstance(claim fsm.ClaimNode) { c.instance = claim.Header() }

// SetClock makes every call carry a reading of this host's clock, which add puts into its headers.
// Call it before any other method.
func (c *Client) SetClock(add func(http.Header)) { c.clock = add }

// SetWait lets managers hold each request for orders for that long, in whole seconds, instead of
// the usual three. Call it before any other method.
func (c *Client) SetWait(wait time.Duration) { c.wait = wait }

// Refresh closes idle connections, so that new ones use the current certificate.
func (c *Client) Refresh() {
	for _, conn := range c.connections() {
		conn.http.CloseIdleConnections()
	}
}

// connections returns the managers to try, the preferred one first.
func (c *Client) connections() []*managerConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.conns)
}

// demote makes the next manager the preferred one.
func (c *Client) demote(conn *managerConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.conns) > 1 && c.conns[0] == conn {
		c.conns = append(c.conns[1:], conn)
	}
}

// Orders returns what the node should be doing. See agent.Cluster.
func (c *Client) Orders(ctx context.Context, _ string, after uint64) (fsm.Orders, error) {
	var orders fsm.Orders
	request := struct {
		After uint64 `cbor:"after"`
	}{after}

	var via *managerConn
	clientFor := func(conn *managerConn) *http.Client {
		via = conn
		return conn.http
	}
	if err := c.callWith(ctx, agentCallTimeout+c.wait, ordersPath, request, &orders, clientFor); err != nil {
		return fsm.Orders{}, err
	}

	c.formats.Store(int64(orders.Formats))
	c.updateManagers(orders.Managers, via)
	return orders, nil
}

// Report sends a command of the node to the cluster, without the fields that the managers
// can't store yet. See agent.Cluster.
func (c *Client) Report(ctx context.Context, node string, cmd fsm.Command) error {
	entry, err := machine.NewReport(ctx, "node:"+node, cmd, func() (int, error) {
		if c.formats.Load() == 0 {
			if _, err := c.Orders(ctx, node, 0); err != nil {
				return 0, err
			}
		}

		return int(c.formats.Load()), nil
	})
	if err != nil {
		return err
	}

	report := struct {
		Entry fsm.Entry `cbor:"entry"`
	}{entry}
	var result fsm.Result

	return c.call(ctx, agentReportTimeout, "report", report, &result)
}

// Progress reports the progress of runs. See agent.Cluster.
func (c *Client) Progress(ctx context.Context, _ string, p []fsm.Progress) error {
	return c.call(ctx, agentCallTimeout, "progress", p, nil)
}

// AnswerFolder answers a manager's request for a folder. See agent.Cluster.
func (c *Client) AnswerFolder(ctx context.Context, _ string, a fsm.FolderAnswer) error {
	return c.call(ctx, agentCallTimeout, "folder", a, nil)
}

// ReportProbe tells the managers whether this node could connect to a storage.
func (c *Client) ReportProbe(ctx context.Context, p fsm.AddressProbe) error {
	return c.call(ctx, agentCallTimeout, "probe", p, nil)
}

// ReportDiskFault tells the managers why this node can't write to a disk, or with "" that it can.
func (c *Client) ReportDiskFault(ctx context.Context, fault string) error {
	return c.call(ctx, agentCallTimeout, "disk", fault, nil)
}

// call tries the managers one after the other until one answers.
func (c *Client) call(ctx context.Context, limit time.Duration, path string, in, out any) error {
	return c.callWith(ctx, limit, path, in, out, func(conn *managerConn) *http.Client { return conn.http })
}

// callWith is like call, but gets the HTTP client for each manager from clientFor.
func (c *Client) callWith(
	ctx context.Context,
	limit time.Duration,
	path string,
	in, out any,
	clientFor func(*managerConn) *http.Client,
) error {
	body, err := table.Encode(in)
	if err := cmp.Or(err, c.awaitReturn(ctx, path)); err != nil {
		return err
	}

	conns := c.connections()
	if len(conns) == 0 {
		return errNoManagers
	}

	var errs []error
	var replaced []*managerConn
	for _, conn := range conns {
		err := conn.call(ctx, clientFor(conn), limit, path, c.headers(path), body, out)
		if path == ordersPath && admission.WaitAfter(err) == 0 {
			c.connected.Store(err == nil)
		}
		if err == nil {
			c.recordAnswer()
			return nil
		}

		if ctx.Err() != nil {
			return err
		}

		refused := new(fsm.Error)
		if errors.As(err, &refused) && isFinalRefusal(path, refused.Code) {
			c.recordAnswer()
			return err
		}

		errs = append(errs, fmt.Errorf("manager at %s: %w", conn.Address, err))
		if c.stayAway(conn, err) {
			return errors.Join(errs...)
		}
		if conn.ID != "" && errors.Is(err, pki.ErrPeer) {
			replaced = append(replaced, conn)
		}

		c.demote(conn)
	}

	c.acceptSuccessors(replaced)
	return errors.Join(errs...)
}

// isFinalRefusal reports whether asking another manager is useless after a refusal with this code.
func isFinalRefusal(path string, code fsm.Code) bool {
	if path == renewPath && code == fsm.Denied {
		return false
	}

	return !code.NotDone()
}

// headers returns the headers of a request.
func (c *Client) headers(path string) http.Header {
	h := http.Header{"Content-Type": {"application/cbor"}}
	if c.instance != "" {
		h.Set(fsm.InstanceHeader, c.instance)
	}
	if c.clock != nil {
		c.clock(h)
	}
	if path == ordersPath && c.wait > 0 {
		h.Set("Prefer", fmt.Sprintf("wait=%d", c.wait/time.Second))
	}

	return h
}
