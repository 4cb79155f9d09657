package rest

import (
	"context"
	"crypto/x509"
	"net"
	"net/http"
	"time"

	"bcm/fsm"
)

// CheckLogin logs in to a server, and out again. It returns [ErrUnreachable], [ErrFingerprint],
// [ErrLogin] or another error if the server can't be used with these settings.
func CheckLogin(ctx context.Context, to fsm.ServerAccess) error {
	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()

	c := NewClient(to, nil)
	defer c.Close(ctx)

	_, err := c.Login(ctx)
	return err
}

// anonymousTimeout limits [AskWithoutLogin].
const anonymousTimeout = 20 * time.Second

// AskWithoutLogin asks a server for its clients over a new connection, and returns how it answers. Any
// certificate is accepted: nothing secret is sent, and entrances work with any certificate too.
func AskWithoutLogin(
	ctx context.Context,
	to fsm.ServerAccess,
	connect func(context.Context) (net.Conn, error),
) (fsm.LoginCheck, error) {
	ctx, cancel := context.WithTimeout(ctx, anonymousTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, to.Address+PathV2+"clients", http.NoBody)
	if err != nil {
		return fsm.LoginCheck{}, err
	}

	transport := newTransport(func([]*x509.Certificate) error { return nil })
	transport.DisableKeepAlives = true
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return connect(ctx) }

	resp, err := transport.RoundTrip(req)
	if err != nil {
		return fsm.LoginCheck{}, err
	}
	defer resp.Body.Close()

	return fsm.LoginCheck{Address: to.Address, Via: to.Via, Status: resp.StatusCode}, nil
}
