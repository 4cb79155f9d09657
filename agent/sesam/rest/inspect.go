package rest

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"sync"

	"bcm/fsm/sesamdoc"
)

// Only the older API has calls for roles.
const (
	PathRoleRelations = pathV1 + "roleRelations"
	PathRoles         = pathV1 + "roles"
)

const pathInfo = PathV2 + "server/info"

// GetWithoutLogin reads a resource without the client's session.
func (c *Client) GetWithoutLogin(ctx context.Context, path string) (Value, error) {
	return c.send(ctx, http.MethodGet, path, nil, "", readResponse)
}

// HelpPage returns the page on which a server describes its API.
func (c *Client) HelpPage(ctx context.Context) (string, error) {
	page, err := c.call(ctx, pathV1, nil, func(resp *http.Response) (Value, error) {
		if resp.StatusCode != http.StatusOK {
			return readResponse(resp)
		}

		data, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
		return Value{string(data)}, err
	})

	return sesamdoc.TextOf(page.Data), err
}

// SameServer returns the name of the other client that provably leads to the same server, or "". It closes the others.
//
// Clones share their name and certificate, so the proof is that the other address accepts this client's session. Only
// an address with the same key and name gets to see that session, and the caller should end it at once.
func (c *Client) SameServer(ctx context.Context, others []*Client) string {
	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()

	own, err := c.appearance(ctx)
	if err != nil {
		return ""
	}

	var asking sync.WaitGroup
	same := make(chan string, len(others))
	for _, other := range others {
		asking.Go(func() {
			ctx := new(Meter).Watch(ctx) // a meter is not for concurrent use
			defer other.Close(ctx)

			shown, err := other.appearance(ctx)
			if err == nil && shown == own && other.knowsSession(ctx, c.currentSession()) {
				same <- other.Access.Name
			}
		})
	}

	asking.Wait()
	close(same)
	return <-same
}

// appearance returns the certificate of a server and the name that it gives itself.
func (c *Client) appearance(ctx context.Context) (string, error) {
	var meter Meter
	info, err := c.Get(meter.Watch(ctx), pathInfo)
	if err != nil {
		return "", err
	}

	return string(meter.Certificate.Raw) + info.Object().Text("name"), nil
}

// knowsSession reports whether the server accepts a session, although it refuses an invented one.
func (c *Client) knowsSession(ctx context.Context, session string) bool {
	_, err := c.send(ctx, http.MethodGet, pathInfo, nil, rand.Text(), readResponse)
	if !errors.Is(err, errSessionExpired) {
		return false
	}

	_, err = c.send(ctx, http.MethodGet, pathInfo, nil, session, readResponse)
	return err == nil
}
