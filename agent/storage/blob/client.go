package blob

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Options configure a [Client]. Zero values select the defaults.
type Options struct {
	AsOf   time.Time // if set, the namespace is read as of that time
	IsMove bool      // the storage serves other transfers first

	OutageTimeout time.Duration // how long a call waits for an unavailable storage; default 15 minutes
	StallTimeout  time.Duration // how long a transfer may make no progress before it is retried; default 1 minute
	SwitchTimeout time.Duration // like StallTimeout, if another copy may serve; default 8 s
	MinBackoff    time.Duration // wait after the first failure, doubled after each further one; default 200 ms
	MaxBackoff    time.Duration // default 10 s

	Listings *Listings // may be nil

	Log hclog.Logger // logs when the storage becomes unavailable and when it is back
}

func (o Options) withDefaults() Options {
	setDefault := func(d *time.Duration, def time.Duration) {
		if *d <= 0 {
			*d = def
		}
	}

	setDefault(&o.OutageTimeout, 15*time.Minute)
	setDefault(&o.StallTimeout, time.Minute)
	setDefault(&o.SwitchTimeout, min(8*time.Second, o.StallTimeout))
	setDefault(&o.MinBackoff, 200*time.Millisecond)
	setDefault(&o.MaxBackoff, 10*time.Second)

	if o.Log == nil {
		o.Log = hclog.NewNullLogger()
	}

	return o
}

// Client accesses one namespace of one storage. It retries while the storage is unavailable and
// returns final errors at once. Its methods are safe for concurrent use.
type Client struct {
	urls      []string
	ns        string
	http      *http.Client
	opt       Options
	outageLog *outageLog
	skew      atomic.Int64
	doubted   atomic.Bool // see [Client.DoubtFirstCopy]

	// Only for one of several copies.
	behind   bool          // see [Copy]
	retryFor time.Duration // after this time, a call returns a temporary error
}

// NewClient returns a client for a namespace of the storage that is reachable under any of the
// URLs (scheme, host, port), which are tried in turn. hc must authenticate this node and verify
// the storage's certificate, and must neither follow redirects nor have a total timeout. The
// error wraps [ErrName].
func NewClient(hc *http.Client, urls []string, ns string, opt Options) (*Client, error) {
	if err := CheckNamespace(ns); err != nil {
		return nil, err
	}
	if len(urls) == 0 {
		return nil, fmt.Errorf("%w: no URL of a storage", ErrName)
	}

	for _, u := range urls {
		parsed, err := url.Parse(u)
		isHTTP := err == nil && (parsed.Scheme == "https" || parsed.Scheme == "http")
		if !isHTTP || parsed.Host == "" {
			return nil, fmt.Errorf("%w: storage URL %q", ErrName, u)
		}
	}

	opt = opt.withDefaults()
	return &Client{
		urls:      urls,
		ns:        ns,
		http:      hc,
		opt:       opt,
		outageLog: &outageLog{},
	}, nil
}

// Skew returns how far the storage's clock was ahead of this node's in the last response,
// accurate to a few seconds.
func (c *Client) Skew() time.Duration { return time.Duration(c.skew.Load()) }

type fenceKey struct{}

// WithFence returns a context whose requests carry the fence of the order that they belong to.
func WithFence(ctx context.Context, f Fence) context.Context {
	return context.WithValue(ctx, fenceKey{}, f)
}

type headroomKey struct{}

// WithHeadroom returns a context whose uploads fail with [ErrNoRoom] if they would leave less than a
// tenth of the storage free.
func WithHeadroom(ctx context.Context) context.Context {
	return context.WithValue(ctx, headroomKey{}, true)
}

// Get writes a blob to w, or length bytes from offset on if length isn't negative. The error is
// [ErrRange] if the blob is shorter.
func (c *Client) Get(ctx context.Context, name string, offset, length int64, w Sink) (err error) {
	ctx, end := c.shareRead(ctx, length)
	defer func() { end(err == nil) }()

	return c.fromAnyCopy(ctx, func(ctx context.Context, from *Client) error {
		n, err := from.read(ctx, name, offset, length, w)
		if err != nil {
			return err
		}
		if length >= 0 && n != length {
			return fmt.Errorf("read blob %s: %w: got %d bytes at %d, want %d", name, ErrRange, n, offset, length)
		}

		return from.check(ctx, name)
	}, readProbe(name, offset, length))
}

// GetUpTo is like Get, but accepts a shorter blob and returns the number of bytes.
func (c *Client) GetUpTo(ctx context.Context, name string, offset, length int64, w Sink) (n int64, err error) {
	err = c.fromAnyCopy(ctx, func(ctx context.Context, from *Client) (err error) {
		n, err = from.read(ctx, name, offset, length, w)
		return err
	}, readProbe(name, offset, length))

	return n, err
}

func (c *Client) read(ctx context.Context, name string, offset, length int64, w Sink) (int64, error) {
	if offset < 0 {
		return 0, fmt.Errorf("read blob %s: %w: offset %d", name, ErrRange, offset)
	}

	if length == 0 { // a Range header can't express an empty range
		info, err := c.stat(ctx, name)
		if err == nil && offset > info.Size {
			err = fmt.Errorf("read blob %s: %w: offset %d", name, ErrRange, offset)
		}

		w.Reset()
		return 0, err
	}

	var n int64
	err := c.retry(ctx, "read blob "+name, func(ctx context.Context, base string) error {
		w.Reset()
		req, err := c.request(ctx, http.MethodGet, base, name, nil)
		if err != nil {
			return err
		}

		if acceptsRemains(ctx, name) {
			req.Header.Set(HeaderRemains, "1")
		}

		want := http.StatusOK
		if length > 0 {
			req.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
			want = http.StatusPartialContent
		} else if offset > 0 {
			return fmt.Errorf("%w: offset without length", ErrRange)
		}

		return c.exchange(req, want, func(resp *http.Response) error {
			n, err = io.Copy(w, resp.Body)
			return err
		})
	})

	return n, err
}

// Fetch passes the metadata and the content of a blob to consume, again from the start if the
// transfer is interrupted. Final errors of this package returned by consume end the call.
func (c *Client) Fetch(ctx context.Context, name string, consume func(Info, io.Reader) error) error {
	return c.retry(ctx, "fetch blob "+name, func(ctx context.Context, base string) error {
		req, err := c.request(ctx, http.MethodGet, base, name, nil)
		if err != nil {
			return err
		}

		return c.exchange(req, http.StatusOK, func(resp *http.Response) error {
			info, err := infoOf(resp, name)
			if err != nil {
				return err
			}

			info.Size = resp.ContentLength
			return consume(info, resp.Body)
		})
	})
}

// Stat returns the metadata of a blob.
func (c *Client) Stat(ctx context.Context, name string) (info Info, err error) {
	err = c.fromAnyCopy(ctx, func(ctx context.Context, from *Client) (err error) {
		info, err = from.stat(ctx, name)
		return err
	}, readProbe(name, 0, 0))

	return info, err
}

func (c *Client) stat(ctx context.Context, name string) (Info, error) {
	var info Info
	err := c.retry(ctx, "look at blob "+name, func(ctx context.Context, base string) error {
		req, err := c.request(ctx, http.MethodHead, base, name, nil)
		if err != nil {
			return err
		}

		return c.exchange(req, http.StatusOK, func(resp *http.Response) error {
			info, err = infoOf(resp, name)
			info.Size = resp.ContentLength
			return err
		})
	})

	return info, err
}

// Delete deletes a blob. It succeeds if the blob doesn't exist, as an earlier attempt may have
// deleted it.
func (c *Client) Delete(ctx context.Context, name string) error {
	return c.retry(ctx, "delete blob "+name, func(ctx context.Context, base string) error {
		req, err := c.request(ctx, http.MethodDelete, base, name, nil)
		if err != nil {
			return err
		}

		err = c.exchange(req, http.StatusNoContent, func(*http.Response) error { return nil })
		if errors.Is(err, ErrMissing) {
			return nil
		}

		return err
	})
}

// request returns a request for a blob, or for the namespace if the name is empty.
func (c *Client) request(ctx context.Context, method, base, name string, body io.Reader) (*http.Request, error) {
	if name != "" {
		if err := CheckName(name); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
		}
	}

	req, err := http.NewRequestWithContext(ctx, method, base+"/v1/"+c.ns+"/"+name, body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if !c.opt.AsOf.IsZero() && (method == http.MethodGet || method == http.MethodHead) {
		req.URL.RawQuery = url.Values{"as_of": {c.opt.AsOf.UTC().Format(time.RFC3339Nano)}}.Encode()
	}

	if c.opt.IsMove {
		req.Header.Set(HeaderMove, "1")
	}
	setMaxAge(req)

	fence, ok := ctx.Value(fenceKey{}).(Fence)
	if ok && fence != (Fence{}) {
		req.Header.Set(HeaderFence, fence.String())
	}

	return req, nil
}

// responseError converts an error response to an error.
func responseError(resp *http.Response) error {
	r := &refusal{status: resp.StatusCode, code: resp.Header.Get(HeaderError)}
	if text, err := io.ReadAll(io.LimitReader(resp.Body, 1<<10)); err == nil {
		r.detail = string(text)
	}

	if r.code == CodeExists {
		info, err := infoOf(resp, "")
		if err != nil {
			return err
		}
		r.info = info
	}

	return r
}

func infoOf(resp *http.Response, name string) (Info, error) {
	nanos, err := strconv.ParseInt(resp.Header.Get(HeaderCreated), 10, 64)
	if err != nil {
		return Info{}, fmt.Errorf("%w: response without the header %s", ErrInvalid, HeaderCreated)
	}

	info := Info{Name: name, Created: time.Unix(0, nanos)}
	n, err := hex.Decode(info.Sum[:], []byte(resp.Header.Get(HeaderSum)))
	if err != nil || n != len(info.Sum) {
		return Info{}, fmt.Errorf("%w: response without the header %s", ErrInvalid, HeaderSum)
	}

	return info, nil
}
