package command

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/dial"
	"bcm/internal/textfile"
)

// Grid is a client for the managers of a grid.
type Grid struct {
	API        API
	RetryFor   time.Duration // how long a command retries while there is no leader
	RetryPause time.Duration // between attempts

	managers *client.Grid
	sender   client.HttpRequestDoer // of managers: tries one after the other
	target   target
	onAnswer func(context.Context)       // may be nil
	header   atomic.Pointer[http.Header] // of the latest answer
	isOld    atomic.Bool                 // set once a manager without a leader has answered
}

// Grid returns a client for the grid that flags, environment or session select. It does
// not connect yet.
func (a *App) Grid() (*Grid, error) {
	t, err := a.target()
	if err != nil {
		return nil, err
	}

	t.warn, t.noteOld = a.Warn, a.noteOldState
	g, err := newGrid(t, a.PollInterval)
	if err == nil {
		g.onAnswer = func(ctx context.Context) { a.updateSession(ctx, g) }
	}

	return g, err
}

// API returns a client that selects the grid for each request.
func (a *App) API() API {
	return newAPI(func(req *http.Request) (Response, error) {
		g, err := a.Grid()
		if err != nil {
			return nil, err
		}

		return g.send(req)
	})
}

// doer sends the requests of the generated client.
type doer func(*http.Request) (Response, error)

func (d doer) Do(req *http.Request) (Response, error) { return d(req) }

// newAPI returns a client whose URLs have no host, because send chooses the manager.
func newAPI(send doer) API { return &client.Raw{Server: "/", Client: send} }

// newGrid returns a client for a grid. It pauses this long between attempts.
func newGrid(t target, pause time.Duration) (*Grid, error) {
	c := client.Config{
		Addresses: slices.Concat(t.addrs, t.others),
		Token:     t.token,
		CA:        t.ca,
		Public:    t.trustSystemCAs,
		Timeout:   t.timeout,
	}

	if t.certFile != "" {
		cert, err := textfile.ReadPEM(t.certFile)
		if err != nil {
			return nil, fmt.Errorf("reading the client certificate: %w", err)
		}

		key, err := textfile.ReadPEM(t.keyFile)
		if err != nil {
			return nil, fmt.Errorf("reading the key of the client certificate: %w", err)
		}

		pair, err := tls.X509KeyPair(cert, key)
		if err != nil {
			return nil, fmt.Errorf("reading the client certificate: %w", err)
		}

		c.Identity = &pair
	}

	managers, err := client.New(c)
	if err != nil {
		return nil, err
	}

	g := &Grid{
		RetryFor:   20 * pause,
		RetryPause: pause,
		managers:   managers,
		sender:     managers.ClientInterface.(API).Client,
		target:     t,
	}
	g.API = newAPI(g.send)

	return g, nil
}

// Manager returns a client for a single manager, given by name or ID.
func (g *Grid) Manager(ctx context.Context, ref string) (*Grid, error) {
	n, _, err := g.Node(ctx, ref)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(n.Roles, fsm.RoleManager) {
		return nil, usage.Errorf("node %s is not a manager", ref)
	}

	t := g.target
	if g.isIndirect() {
		t.manager = n.Name
		return newGrid(t, g.RetryPause)
	}

	t.others = nil
	if t.addrs, err = parseAddresses(n.Address); err != nil {
		return nil, err
	}

	return newGrid(t, g.RetryPause)
}

// WithTimeout returns a client that waits this long for an answer.
func (g *Grid) WithTimeout(timeout time.Duration) (*Grid, error) {
	t := g.target
	t.timeout = timeout
	return newGrid(t, g.RetryPause)
}

// Address returns the URL of the first manager.
func (g *Grid) Address() string { return g.target.addrs[0] }

// Node returns a node, and its raw JSON.
func (g *Grid) Node(ctx context.Context, ref string) (n client.Node, data []byte, err error) {
	return Decode[client.Node](g.API.GetNode(ctx, ref, nil))
}

// noteResponse keeps what the headers say about the grid.
func (g *Grid) noteResponse(req *http.Request, res Response) {
	g.header.Store(&res.Header)
	res.Request = req // without the path of a reverse proxy, so that a download can ask again

	g.noteAge(res.Header)

	for _, text := range res.Header.Values(noticeHeader) {
		if g.target.warn != nil {
			g.target.warn(text)
		}
	}

	if g.onAnswer != nil {
		g.onAnswer(req.Context())
	}
}

// longestElection is the longest Retry-After that an election explains. A longer one means
// that the majority is lost, so retrying does not help.
const longestElection = 10 * time.Second

// outlastsElection reports whether a retry is useless: the majority of the managers is lost, or a storage is away.
func outlastsElection(refusal *client.Refusal) bool {
	lacksMajority := refusal.Err.Code == fsm.Unavailable && refusal.RetryAfter > longestElection
	return lacksMajority || client.HeaderOf(nil, refusal).Get(UnsearchedHeader) != ""
}

// send sends a request. It retries while the managers elect a leader, which is safe because a
// request that failed as unavailable was not carried out.
func (g *Grid) send(req *http.Request) (Response, error) {
	ctx := req.Context()
	isStream := req.Body != nil && req.GetBody == nil
	req.URL.RawQuery = req.URL.Query().Encode() // sorts the parameters
	req.Header.Set("Cache-Control", "no-cache") // so that a command sees the changes of all earlier ones
	if g.target.manager != "" {
		req.Header.Set(fsm.ServeByHeader, g.target.manager)
	}

	if isStream && len(g.target.others) > 0 { // it can be sent only once, so find a manager that runs
		_ = g.managers.Ask(ctx, http.MethodGet, "/livez", nil, nil)
	}

	began := time.Now()
	for waited := time.Duration(0); ; waited += g.RetryPause {
		res, err := g.sender.Do(req.Clone(ctx)) // the sender gives each copy a new request ID
		if err == nil {
			g.noteResponse(req, res)
			return res, nil
		}

		refusal, _ := errors.AsType[*client.Refusal](err)
		if refusal != nil && outlastsElection(refusal) {
			return nil, refusal
		}

		unavailable := fsm.CodeOf(err) == fsm.Unavailable && !errors.Is(err, ctx.Err())
		mayRetry := !isStream && waited < g.RetryFor
		moved := waited == 0 && refusal == nil && dial.Moved(ctx) && isBeforeRequest(err)
		if !(unavailable || moved) || !mayRetry {
			if !unavailable {
				g.noteAge(client.HeaderOf(nil, err))
			}

			return nil, explainOlderManager(g.networkError(ctx, err))
		}

		if time.Since(began) > longestElection && g.target.warn != nil {
			g.target.warn("still trying: " + err.Error())
		}
		if err := backoff.Sleep(ctx, g.RetryPause); err != nil {
			return nil, err
		}

		if req.GetBody != nil {
			if req.Body, err = req.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}
