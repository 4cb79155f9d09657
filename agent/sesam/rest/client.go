package rest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"bcm/fsm"
)

// Path prefixes of the APIs, and the header that carries the session.
const (
	pathV1        = "/sep/api/"
	PathV2        = "/sep/api/v2/"
	PathExtension = "/bcm-ext/v1/" // prefix of an optional add-on's API

	SessionHeader = "X-SEP-Session"
)

// Client accesses one server with one account. Its methods are safe for concurrent use.
type Client struct {
	Access          fsm.ServerAccess
	HTTP            *http.Client
	NextFingerprint atomic.Pointer[string] // fingerprint of the certificate that is being installed
	LoginOnce       bool                   // an expired session is not replaced

	mu      sync.Mutex
	session string

	sessionLostAt atomic.Pointer[time.Time]

	loginLock chan struct{} // semaphore for logins; protects the fields below
	loginErr  error         // result of the last login
	loginAt   time.Time
}

// NewClient returns a client that connects with the given function, or directly if it is nil.
func NewClient(
	access fsm.ServerAccess,
	dial func(ctx context.Context, network, address string) (net.Conn, error),
) *Client {
	c := &Client{Access: access, loginLock: make(chan struct{}, 1)}
	t := newTransport(c.verify)
	t.DialContext = dial
	if dial == nil {
		t.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
			return DialChecked(ctx, address, t.CloseIdleConnections)
		}
	}

	c.HTTP = &http.Client{
		Transport:     t,
		Timeout:       2 * answerTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	return c
}

// Close logs out and closes idle connections.
func (c *Client) Close(ctx context.Context) {
	if c.lockLogin(ctx) == nil { // otherwise a login is in progress
		defer c.unlockLogin()
	}

	if session := c.currentSession(); session != "" {
		c.DropSession(session)
		// on failure the session expires by itself
		_, _ = c.send(ctx, http.MethodGet, PathV2+"auth/logout", nil, session, readResponse)
	}

	c.HTTP.CloseIdleConnections()
}

// Get reads the resource at a path.
func (c *Client) Get(ctx context.Context, path string) (Value, error) {
	return c.call(ctx, path, nil, readResponse)
}

// Post sends a value as JSON.
func (c *Client) Post(ctx context.Context, path string, body any) (Value, error) {
	return c.call(ctx, path, body, readResponse)
}

// call sends a request within a session: a POST with the body as JSON, or a GET if body is nil.
// If the session has expired, it logs in again and repeats the request once.
func (c *Client) call(ctx context.Context, path string, body any, read responseReader) (Value, error) {
	method, data := http.MethodGet, []byte(nil)
	if body != nil {
		var err error
		if data, err = json.Marshal(body); err != nil {
			return Value{}, err
		}
		method = http.MethodPost
	}

	for retried := false; ; retried = true {
		session, err := c.Login(ctx)
		if err != nil {
			return Value{}, err
		}

		v, err := c.send(ctx, method, path, data, session, read)
		if !errors.Is(err, errSessionExpired) || retried || c.LoginOnce {
			return v, err
		}

		c.DropSession(session)
		c.sessionLostAt.Store(new(time.Now()))
	}
}

// SessionLostAt returns when the server last refused a session that it had given, or the zero time.
func (c *Client) SessionLostAt() time.Time { return fsm.ValueOf(c.sessionLostAt.Load()) }

// DropSession drops an expired session unless there is a newer one.
func (c *Client) DropSession(session string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session == session {
		c.session = ""
	}
}

// errSessionExpired means that the session has expired.
var errSessionExpired = fmt.Errorf("%w: the session has expired", ErrLogin)

// currentSession returns the session, "" if there is none.
func (c *Client) currentSession() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session
}

// lockLogin waits until no other login is in progress.
func (c *Client) lockLogin(ctx context.Context) error {
	select {
	case c.loginLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnreachable, context.Cause(ctx))
	}
}

func (c *Client) unlockLogin() { <-c.loginLock }

// Login returns the session, opening one if needed. Calls that waited for another login share
// its result, since otherwise each would wait in turn for a server that doesn't answer. A
// refused login isn't repeated for a while, because repeated failures can lock the account.
func (c *Client) Login(ctx context.Context) (string, error) {
	if session := c.currentSession(); session != "" {
		return session, nil
	}

	calledAt := time.Now()
	if err := c.lockLogin(ctx); err != nil {
		return "", err
	}
	defer c.unlockLogin()

	if session := c.currentSession(); session != "" {
		return session, nil
	}

	failedMeanwhile := c.loginErr != nil && c.loginAt.After(calledAt)
	refusedRecently := errors.Is(c.loginErr, ErrLogin) && time.Since(c.loginAt) < LoginRetryAfter
	if failedMeanwhile || refusedRecently {
		return "", c.loginErr
	}

	session, err := c.openSession(ctx)
	if ctx.Err() == nil || errors.Is(err, ErrLogin) { // a cancelled call says nothing about the server
		c.loginErr, c.loginAt = err, time.Now()
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.session = session
	return session, err
}

// openSession requests a session.
func (c *Client) openSession(ctx context.Context) (string, error) {
	body, err := json.Marshal(map[string]string{
		"username": c.Access.Account,
		"secret":   c.Access.Password,
		"type":     "CLASSIC",
	})
	if err != nil {
		return "", err
	}

	v, err := c.send(ctx, http.MethodPost, PathV2+"auth/login", body, "", readResponse)
	if errors.Is(err, errSessionExpired) {
		return "", fmt.Errorf("%w: %s", ErrLogin, cmp.Or(v.Object().Text("message"), "its name or password is wrong"))
	}
	if err != nil {
		return "", err
	}

	session, ok := v.Data.(string) // releases up to 5.1
	if !ok {
		session = v.Object().Text("sessionId")
	}
	if session == "" {
		return "", fmt.Errorf("%w: the response has no session; does the account need a second factor?", ErrLogin)
	}

	return session, nil
}

// send sends one request and reads the response.
func (c *Client) send(
	ctx context.Context,
	method, path string,
	body []byte,
	session string,
	read responseReader,
) (Value, error) {
	var in io.Reader
	if body != nil {
		in = bytes.NewReader(body)
	}

	req, err := http.NewRequestWithContext(ctx, method, c.Access.Address+path, in)
	if err != nil {
		return Value{}, err
	}

	req.Header.Set("Accept", "application/json")
	req.Header.Set("Content-Type", "application/json;charset=UTF-8")
	if session != "" {
		req.Header.Set(SessionHeader, session)
	}

	resp, err := MeterOf(ctx).do(*c.HTTP, req)
	if err != nil {
		if urlErr, ok := errors.AsType[*url.Error](err); ok {
			err = urlErr.Err // without the URL: users know the address, and the path doesn't help them
		}
		if errors.Is(err, ErrFingerprint) {
			return Value{}, err
		}

		return Value{}, unreachableError(err)
	}
	defer resp.Body.Close()

	return read(resp)
}

// LoginRetryAfter is how long a refused login isn't repeated.
const LoginRetryAfter = 30 * time.Minute
