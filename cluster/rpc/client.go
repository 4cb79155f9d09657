package rpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/dial"
	"bcm/pki"
)

const (
	contentType = "application/cbor"

	// MaxBody is the maximum size of requests and answers in bytes.
	MaxBody = 2624 << 10
)

// Client calls other managers, which are addressed by their ids.
type Client struct{ HTTP *http.Client }

// dialError means that a call was never sent.
type dialError struct{ err error }

func (e *dialError) Error() string { return e.err.Error() }
func (e *dialError) Unwrap() error { return e.err }

// NewClient returns a client that keeps at most a number of connections to each manager.
func NewClient(p *transport.Port, conns int) *Client {
	return &Client{&http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			id, _, err := net.SplitHostPort(addr)
			if err != nil {
				return nil, &dialError{err}
			}

			conn, err := p.Dial(ctx, id, transport.ALPNRPC)
			if err != nil {
				return nil, &dialError{err}
			}

			return conn, nil
		},
		MaxConnsPerHost:     conns,
		MaxIdleConnsPerHost: conns,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}}}
}

// NewLocalClient returns a client with which a program on a manager's host calls that manager, at
// the address of its members' port. self is the manager's own identity.
func NewLocalClient(self *pki.Holder, address string) *Client {
	return &Client{&http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			conn, err := dial.TLS(ctx, address, self.ClientTLS(transport.ALPNRPC, self.Identity().ID))
			if err != nil {
				return nil, &dialError{err}
			}

			return conn, nil
		},
	}}}
}

// Close closes the idle connections.
func (c *Client) Close() { c.HTTP.CloseIdleConnections() }

// Post sends a request to a manager and decodes the answer into out. The error is an [*fsm.Error]
// that the manager returned, or a [*LeaderError] if the request or the answer did not arrive.
func (c *Client) Post(ctx context.Context, id, path string, in, out any) error {
	body, err := table.Encode(in)
	if err != nil {
		return fsm.Errorf(fsm.Internal, "%s cannot be encoded: %v", path, err)
	}
	return c.Send(ctx, id, path, bytes.NewReader(body), out)
}

// Send is like [Client.Post], for a request that is encoded already.
func (c *Client) Send(ctx context.Context, id, path string, body io.Reader, out any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+id+path, body)
	if err != nil {
		return fsm.Errorf(fsm.Internal, "%v", err)
	}

	req.Header.Set("Content-Type", contentType)
	resp, err := c.HTTP.Do(req)
	if err != nil {
		var dial *dialError
		return &LeaderError{Cause: fmt.Errorf("manager %s: %w", id, err), OutcomeUnknown: !errors.As(err, &dial)}
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(io.LimitReader(resp.Body, MaxBody))
	if err != nil {
		return &LeaderError{Cause: fmt.Errorf("manager %s: %w", id, err), OutcomeUnknown: true}
	}

	return decodeResponse(id, resp.StatusCode, data, out)
}

// decodeResponse decodes the answer of a member.
func decodeResponse(id string, status int, data []byte, out any) error {
	switch status {
	case http.StatusNoContent:
		return nil
	case http.StatusOK:
		if err := table.Decode(data, out); err != nil {
			return &LeaderError{
				Cause:          fmt.Errorf("manager %s sent an unreadable answer: %w", id, err),
				OutcomeUnknown: true,
			}
		}

		return nil
	case StatusRefused, StatusNotLeader, StatusOutcomeUnknown:
		refusal := new(fsm.Error)
		if err := table.Decode(data, refusal); err != nil {
			return &LeaderError{
				Cause:          fmt.Errorf("manager %s sent an unreadable answer: %w", id, err),
				OutcomeUnknown: true,
			}
		}

		return ErrorOf(id, status, refusal)
	case http.StatusNotFound: // nothing was done
		return &LeaderError{Cause: fmt.Errorf("manager %s %w: upgrade it", id, ErrUnknownCall)}
	default:
		return ErrorOf(id, status, nil)
	}
}
