package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"bcm/fsm/errcode"
	"bcm/internal/dial"
)

// Config configures the connection to a grid.
type Config struct {
	Addresses []string         // of managers, as https://host:port[/prefix] or host:port; one is enough
	Token     string           // session or API token; "" for calls that need none
	CA        []byte           // in PEM: trusted instead of the system's CAs
	Public    bool             // trust the system's CAs, too: managers may have a public certificate
	Identity  *tls.Certificate // client certificate, for managers that request one
	Timeout   time.Duration    // until the response headers arrive; 0 means 30 s
}

// Grid is a client of a grid's HTTP API. The generated methods that parse the response, such
// as ListNodesWithResponse, return a [*Refusal] for error responses.
// A Grid is safe for concurrent use.
type Grid struct {
	*ClientWithResponses
	sender *sender
}

// Refusal is an error response of a grid, with details of the request.
type Refusal struct {
	Err        *errcode.Error
	Status     int           // HTTP status code
	RequestID  string        // to find the request in the manager's log
	RetryAfter time.Duration // 0 if a retry would not help
	Text       string        // the response body, if it is not a JSON problem
	Header     http.Header   // of the response
}

// Error returns the message of the error.
func (r *Refusal) Error() string { return r.Err.Message }

// Unwrap returns the original [errcode.Error].
func (r *Refusal) Unwrap() error { return r.Err }

// ErrNoAddress is returned when no manager address was given, or when one is invalid.
var ErrNoAddress = errors.New("no usable address of a manager")

const (
	answerTimeout  = 30 * time.Second
	dialTimeout    = 3 * time.Second
	maxProblemSize = 1 << 20
	requestHeader  = "Bcm-Request-Id"
)

// New returns a client of a grid. It does not connect yet.
func New(c Config) (*Grid, error) {
	r := &sender{token: c.Token}
	for _, a := range c.Addresses {
		u, err := parseAddress(a)
		if err != nil {
			return nil, err
		}
		r.managers = append(r.managers, u)
	}

	if len(r.managers) == 0 {
		return nil, ErrNoAddress
	}

	trust := &tls.Config{MinVersion: tls.VersionTLS12}
	if len(c.CA) > 0 {
		trust.RootCAs = x509.NewCertPool()
		system, err := x509.SystemCertPool()
		if err == nil && c.Public {
			trust.RootCAs = system
		}
		if !trust.RootCAs.AppendCertsFromPEM(c.CA) {
			return nil, errors.New("the CA is not a certificate in PEM")
		}
	}

	if c.Identity != nil {
		trust.Certificates = []tls.Certificate{*c.Identity}
	}

	timeout := c.Timeout
	if timeout == 0 {
		timeout = answerTimeout
	}

	// A busy manager lets handshakes wait for their turn. Giving up early only helps if there is another one to try.
	handshakeTimeout := dialTimeout
	if len(r.managers) == 1 {
		handshakeTimeout = min(timeout, answerTimeout)
	}

	// Pings end the wait for a frozen manager, however long the timeout is.
	r.http = &http.Client{
		Transport: &http.Transport{
			Proxy:                 http.ProxyFromEnvironment,
			DialContext:           dial.Dialer{Timeout: dialTimeout}.DialContext,
			TLSClientConfig:       trust,
			TLSHandshakeTimeout:   handshakeTimeout,
			ResponseHeaderTimeout: timeout,
			ForceAttemptHTTP2:     true,
			HTTP2:                 &http.HTTP2Config{SendPingTimeout: answerTimeout, PingTimeout: answerTimeout},
			MaxIdleConnsPerHost:   8,
			IdleConnTimeout:       time.Minute,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	raw, err := NewClientWithResponses(r.managers[0].Scheme+"://"+r.managers[0].Host, WithHTTPClient(r))
	if err != nil {
		return nil, err
	}

	return &Grid{raw, r}, nil
}

// parseAddress parses the address of a manager.
func parseAddress(address string) (*url.URL, error) {
	address = strings.TrimSpace(address)
	if address != "" && !strings.Contains(address, "://") {
		address = "https://" + address
	}

	u, err := url.Parse(address)
	if err != nil || !isBase(u) {
		return nil, fmt.Errorf("%w: %q; one looks like https://host:7443", ErrNoAddress, address)
	}

	return &url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimRight(u.Path, "/")}, nil
}

// isBase reports whether a URL is an HTTP or HTTPS address without a query. It may have the path of
// a reverse proxy, but none of the API.
func isBase(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	return isHTTP && u.Host != "" && u.RawQuery == "" && !strings.Contains(u.Path+"/", "/v1/")
}

// Close closes idle connections.
func (g *Grid) Close() { g.sender.http.CloseIdleConnections() }

// Call sends a request to a path below the API's root and returns the response, whose body the
// caller must close. The request body may be nil, an [io.Reader] that is sent unchanged, or a
// value that is sent as JSON. Error responses are returned as a [*Refusal].
func (g *Grid) Call(ctx context.Context, method, path string, query url.Values, body any) (*http.Response, error) {
	return g.call(ctx, method, path, query, body, nil)
}

// Continue resumes an interrupted download at byte from. The response has status 206, or 200
// if it starts from the beginning, because the manager can't resume it or the content now has
// another ETag.
func (g *Grid) Continue(
	ctx context.Context,
	path string,
	query url.Values,
	from int64,
	etag string,
) (*http.Response, error) {
	return g.call(ctx, http.MethodGet, path, query, nil, http.Header{
		"Range":    {fmt.Sprintf("bytes=%d-", from)},
		"If-Range": {etag},
	})
}

func (g *Grid) call(
	ctx context.Context,
	method, path string,
	query url.Values,
	body any,
	headers http.Header,
) (*http.Response, error) {
	reader, media, err := encodeBody(body)
	if err != nil {
		return nil, err
	}

	u := *g.sender.managers[0]
	target, err := u.Parse(path)
	if err != nil {
		return nil, err
	}

	target.RawQuery = query.Encode()
	req, err := http.NewRequestWithContext(ctx, method, target.String(), reader)
	if err != nil {
		return nil, err
	}

	maps.Copy(req.Header, headers)
	if media != "" {
		req.Header.Set("Content-Type", media)
	}

	return g.sender.Do(req)
}

// Ask is like [Grid.Call] for JSON responses. It decodes the response into out, unless out is
// nil. The path may contain a query.
func (g *Grid) Ask(ctx context.Context, method, path string, in, out any) error {
	path, raw, _ := strings.Cut(path, "?")
	query, err := url.ParseQuery(raw)
	if err != nil {
		return err
	}

	resp, err := g.Call(ctx, method, path, query, in)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if out == nil {
		return nil
	}

	return json.NewDecoder(resp.Body).Decode(out)
}

func encodeBody(body any) (r io.Reader, media string, err error) {
	switch body := body.(type) {
	case nil:
		return nil, "", nil
	case io.Reader:
		return body, "application/octet-stream", nil
	default:
		data, err := json.Marshal(body)
		return bytes.NewReader(data), "application/json", err
	}
}

// refusalOf returns the error of an error response.
func refusalOf(resp *http.Response) error {
	if resp.StatusCode < 400 {
		return nil
	}
	defer resp.Body.Close()

	var p struct {
		Code      errcode.Code         `json:"code"`
		Detail    string               `json:"detail"`
		RequestID string               `json:"request_id"`
		Errors    []errcode.FieldError `json:"errors"`
	}

	data, err := io.ReadAll(io.LimitReader(resp.Body, maxProblemSize))
	if err != nil {
		return err
	}

	r := &Refusal{Status: resp.StatusCode, Header: resp.Header}
	if json.Unmarshal(data, &p) != nil || p.Code == "" {
		r.Text = string(data)
		r.Err = &errcode.Error{Code: errcode.Internal, Message: resp.Request.URL.Host + " answered " + resp.Status}
		return r
	}

	r.Err = &errcode.Error{
		Code:    p.Code,
		Message: p.Detail,
		Fields:  p.Errors,
	}

	r.RequestID = p.RequestID
	if wait, err := time.ParseDuration(resp.Header.Get("Retry-After") + "s"); err == nil {
		r.RetryAfter = wait
	}

	return r
}
