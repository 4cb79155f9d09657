package command

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/textfile"
)

// Grid is a client for the managers of a grid.
type Grid struct {
	RetryFor   time.Duration // how long a command retries while there is no leader
	RetryPause time.Duration // between attempts

	managers *client.Grid
	target   target
	stale    atomic.Pointer[staleState] // set once a manager without a leader has answered
}

// Grid returns a client for the grid that flags, environment or session select. It does
// not connect yet.
func (a *App) Grid() (*Grid, error) {
	t, err := a.target()
	if err != nil {
		return nil, err
	}
	return newGrid(t, a.PollInterval)
}

// newGrid returns a client for a grid. It pauses this long between attempts.
func newGrid(t target, pause time.Duration) (*Grid, error) {
	c := client.Config{
		Addresses: t.addrs,
		Token:     t.token,
		CA:        t.ca,
		Public:    t.trustSystemCAs,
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

	g, err := client.New(c)
	if err != nil {
		return nil, err
	}

	return &Grid{
		RetryFor:   20 * pause,
		RetryPause: pause,
		managers:   g,
		target:     t,
	}, nil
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
	if t.addrs, err = parseAddresses(n.Address); err != nil {
		return nil, err
	}

	return newGrid(t, g.RetryPause)
}

// Node returns a node, and its raw JSON.
func (g *Grid) Node(ctx context.Context, ref string) (n client.Node, data []byte, err error) {
	return Decode[client.Node](g.Call(ctx, "GET", Path("nodes", ref), nil, nil))
}

// longestElection is the longest Retry-After that an election explains. A longer one means
// that the majority is lost, so retrying does not help.
const longestElection = 10 * time.Second

// Path joins and escapes the parts of an API path.
func Path(parts ...string) string {
	var b strings.Builder
	b.WriteString("/v1")

	for _, part := range parts {
		b.WriteString("/" + url.PathEscape(part))
	}

	return b.String()
}

// Open sends a request and returns the response, whose body the caller closes. It retries
// while the managers elect a leader, which is safe because a request that failed as
// unavailable was not carried out.
func (g *Grid) Open(ctx context.Context, method, path string, query url.Values, body any) (*http.Response, error) {
	_, isStream := body.(io.Reader)
	for waited := time.Duration(0); ; waited += g.RetryPause {
		res, err := g.managers.Call(ctx, method, path, query, body)
		if err == nil {
			s := staleStateOf(res.Header)
			if s != nil && method == http.MethodGet {
				g.stale.Store(s)
			}

			return res, nil
		}

		refusal, _ := errors.AsType[*client.Refusal](err)
		if refusal != nil && refusal.Err.Code == fsm.Unavailable && refusal.RetryAfter > longestElection {
			return nil, refusal // the majority of managers is lost
		}

		unavailable := fsm.CodeOf(err) == fsm.Unavailable && !errors.Is(err, ctx.Err())
		mayRetry := !isStream && waited < g.RetryFor
		if !unavailable || !mayRetry {
			return nil, g.networkError(ctx, err)
		}

		if err := backoff.Sleep(ctx, g.RetryPause); err != nil {
			return nil, err
		}
	}
}

// Call sends a request and returns the response body.
func (g *Grid) Call(ctx context.Context, method, path string, query url.Values, body any) ([]byte, error) {
	res, err := g.Open(ctx, method, path, query, body)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	data, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, fmt.Errorf("reading the response: %w", err)
	}

	return data, pendingApproval(res, data)
}

// approvalHeader names the approval that a change is waiting for. The API sends it when it
// did not make the change.
const approvalHeader = "Bcm-Approval"

// pendingApproval returns an error if the response says that the change needs the approval of
// another user, and nil otherwise.
func pendingApproval(res *http.Response, body []byte) error {
	id := res.Header.Get(approvalHeader)
	if id == "" || res.StatusCode != http.StatusAccepted {
		return nil
	}

	var approval client.Approval
	if err := Unmarshal(body, &approval); err != nil {
		return err
	}

	return usage.Unmetf("nothing has changed yet: %s. Another user must approve it: bcm approval grant %s",
		approval.Reason, id)
}

// Send sends one request and returns the response body.
func (a *App) Send(cmd *cobra.Command, method, path string, body any) ([]byte, error) {
	g, err := a.Grid()
	if err != nil {
		return nil, err
	}
	defer g.warnIfStale(a, cmd)

	return g.Call(cmd.Context(), method, path, nil, body)
}

// Unmarshal decodes a JSON response.
func Unmarshal(data []byte, out any) error {
	if err := json.Unmarshal(data, out); err != nil {
		return fmt.Errorf("reading the response: %w", err)
	}
	return nil
}

// Decode decodes the response of a call, and returns the raw JSON as well.
func Decode[T any](data []byte, err error) (out T, raw []byte, _ error) {
	if err != nil {
		return out, nil, err
	}
	return out, data, Unmarshal(data, &out)
}
