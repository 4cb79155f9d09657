package s3

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"

	"github.com/minio/minio-go/v7/pkg/signer"

	"bcm/fsm"
)

const (
	payloadHeader = "X-Amz-Content-Sha256"
	emptySHA256   = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

	// Larger bodies are sent with "Expect: 100-continue". Otherwise an early refusal would look like a broken
	// connection.
	maxUnannouncedBytes = 1 << 20
	maxDocumentBytes    = 32 << 20
)

// request describes a request, which may be sent many times.
type request struct {
	operation string
	method    string
	key       string // empty for the bucket
	query     url.Values
	header    http.Header
	body      io.ReaderAt
	size      int64
	cost      fsm.BucketUse

	// send sets these for each attempt.
	keys   Keys
	region string
}

// fail returns an error about the request that the server didn't report itself.
func (r request) fail(kind, cause error) *Error {
	return &Error{
		Kind:      kind,
		Operation: r.operation,
		Key:       r.key,
		Cause:     cause,
	}
}

// send makes one attempt. It returns only successful answers, whose body the caller must close.
func (c *Client) send(ctx context.Context, r request) (*http.Response, error) {
	if c.config.ReadOnly && r.method != http.MethodGet && r.method != http.MethodHead {
		return nil, r.fail(ErrRefused, ErrReadOnly)
	}

	if c.ignoreVersionIDs.Load() && r.query.Has(versionParameter) {
		r.query = maps.Clone(r.query)
		r.query.Del(versionParameter)
	}

	response, err := c.sendAndCorrect(ctx, r)
	if ctx.Err() == nil {
		c.outage.observe(err)
	}
	if errors.Is(err, ErrNoBucket) && c.config.OnNoBucket != nil {
		c.config.OnNoBucket()
	}

	return response, err
}

// sendAndCorrect sends a request again if the server names another region, or refuses keys that have
// been replaced meanwhile.
func (c *Client) sendAndCorrect(ctx context.Context, r request) (_ *http.Response, err error) {
	r.region = *c.region.Load()
	if r.keys, err = c.keys.get(nil); err != nil {
		return nil, r.fail(ErrUnavailable, err)
	}

	response, err := c.sendWithinLimits(ctx, r)
	if errors.Is(err, ErrKeys) || errors.Is(err, ErrDenied) { // Garage doesn't tell them apart
		if newer, _ := c.keys.get(&r.keys); newer != r.keys {
			r.keys = newer
			response, err = c.sendWithinLimits(ctx, r)
		}
	}

	named := regionNamedBy(err)
	if c.config.Region != "" || named == "" {
		return response, err
	}

	r.region = named
	response, again := c.sendWithinLimits(ctx, r)
	if errors.Is(again, ErrRegion) { // the endpoint only serves its own region, which this answer names
		return nil, err
	}

	c.region.Store(&named)

	return response, again
}

// regionNamedBy returns the right region if err says that the signature had a wrong one.
func regionNamedBy(err error) string {
	failure, ok := errors.AsType[*Error](err)
	if !ok || !errors.Is(err, ErrRegion) {
		return ""
	}

	return failure.Region
}

// sendWithinLimits makes one attempt within the limits on parallel requests and on their rate. The slot is freed
// when the answer's header arrives, so that a caller who reads slowly doesn't block other requests.
func (c *Client) sendWithinLimits(ctx context.Context, r request) (*http.Response, error) {
	turn, err := c.parallel.acquire(ctx)
	if err != nil {
		return nil, err
	}

	slowDown := false
	defer func() { c.parallel.release(turn, slowDown) }()

	if err := waitFor(ctx, c.requests, 1); err != nil {
		return nil, err
	}

	response, failure := c.exchange(ctx, r)
	if failure == nil {
		return response, nil
	}

	slowDown = isSlowDown(failure)
	failure.Operation, failure.Key = r.operation, r.key

	if proxy, _ := c.transport.Proxy(&http.Request{URL: c.address(r.key, nil)}); proxy != nil {
		failure.Proxy = proxy.Host
	}

	return nil, failure
}

func (c *Client) exchange(ctx context.Context, r request) (*http.Response, *Error) {
	watch := newWatchdog(ctx, c.patience(ctx).Stall)
	signed := c.sign(r).WithContext(watch.ctx)

	body := &uploadBody{
		source: io.NewSectionReader(r.body, 0, r.size),
		watch:  watch,
		limit:  c.upload,
	}
	if r.size > 0 {
		signed.Body, signed.ContentLength = io.NopCloser(body), r.size
	}

	response, err := c.transport.RoundTrip(signed)
	sent, sourceErr := body.finish()
	watch.pause()

	c.count(ctx, r.cost.Plus(fsm.BucketUse{Uploaded: sent}))

	if err != nil {
		defer watch.stop()

		if sourceErr != nil {
			return nil, r.fail(ErrChecksum, sourceErr)
		}

		return nil, r.fail(kindOfFailure(err), watch.explain(err))
	}

	c.clock.observe(response.Header)
	if c.ignoreVersionIDs.Load() {
		response.Header.Del(versionHeader)
	}

	response.Body = &downloadBody{
		source:  response.Body,
		watch:   watch,
		limit:   c.download,
		onClose: func(received int64) { c.count(ctx, fsm.BucketUse{Downloaded: received}) },
	}

	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()

		return nil, readError(response)
	}

	return response, nil
}

func (c *Client) sign(r request) *http.Request {
	header := http.Header{payloadHeader: {emptySHA256}, "User-Agent": {"bcm"}}
	maps.Copy(header, r.header)

	address := c.address(r.key, r.query)
	unsigned := http.Request{
		Method: r.method,
		URL:    address,
		Host:   address.Host,
		Header: header,

		// The transport waits for "100 Continue" only if the request names a version that has it.
		ProtoMajor: 1,
		ProtoMinor: 1,
	}

	signed := signer.SignV4(unsigned, r.keys.Access, string(r.keys.Secret), string(r.keys.Token), r.region)
	if r.size > maxUnannouncedBytes {
		signed.Header.Set("Expect", "100-continue") // not signed, because proxies remove it
	}

	return signed
}

func (c *Client) count(ctx context.Context, use fsm.BucketUse) {
	if c.config.OnUse != nil && use != (fsm.BucketUse{}) {
		account, _ := ctx.Value(accountKey{}).(string)
		c.config.OnUse(account, use)
	}
}

// sendForHeader makes one attempt and returns the header of a successful answer.
func (c *Client) sendForHeader(ctx context.Context, r request) (http.Header, error) {
	response, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	return response.Header, nil
}

// sendForDocument makes one attempt and decodes the XML of a successful answer.
func (c *Client) sendForDocument(ctx context.Context, r request, document any) error {
	response, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	data, err := io.ReadAll(io.LimitReader(response.Body, maxDocumentBytes))
	if err != nil {
		return r.fail(ErrUnavailable, err)
	}

	if err := xml.Unmarshal(data, document); err != nil {
		return r.fail(ErrUnavailable, fmt.Errorf("%w: %s", ErrNotS3, printable(err.Error())))
	}

	return nil
}

// ErrNotS3 is the cause of an error if a successful answer isn't what an S3 server would send.
var ErrNotS3 = errors.New("the answer is not that of an S3 server")
