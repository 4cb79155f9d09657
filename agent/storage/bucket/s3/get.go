package s3

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// ToEnd is the length of a range that reaches to the end of the object.
const ToEnd = -1

// Get opens a range of a version, or of the current one if versionID is empty. The result describes
// the whole object. If the transfer breaks, the reader continues where it was. It returns
// [ErrRange] if the object ends before the range does.
//
// Get doesn't compare the data with its SHA-256.
func (c *Client) Get(ctx context.Context, key, versionID string, offset, length int64) (io.ReadCloser, Object, error) {
	d := &download{
		ctx:       ctx,
		client:    c,
		request:   readRequest(http.MethodGet, key, versionID),
		position:  offset,
		remaining: length,
	}

	if length == 0 { // HTTP has no empty ranges
		object, err := c.Head(ctx, key, versionID)
		return http.NoBody, object, err
	}

	if err := c.retry(ctx, d.open); err != nil {
		return nil, Object{}, err
	}

	return d, d.object, nil
}

// ReadAt fills buffer with the bytes of a version from offset on; see [Client.Get].
func (c *Client) ReadAt(ctx context.Context, key, versionID string, buffer []byte, offset int64) error {
	body, _, err := c.Get(ctx, key, versionID, offset, int64(len(buffer)))
	if err != nil {
		return err
	}
	defer body.Close()

	_, err = io.ReadFull(body, buffer)

	return err
}

// maxDownloads is how often ReadAll fetches an object that doesn't match its SHA-256.
const maxDownloads = 4

// ReadAll returns a whole version of at most limit bytes. If the object has a SHA-256 and several
// downloads don't match it, the error is [ErrChecksum].
func (c *Client) ReadAll(ctx context.Context, key, versionID string, limit int64) ([]byte, Object, error) {
	r := readRequest(http.MethodGet, key, versionID)

	for range maxDownloads {
		body, object, err := c.Get(ctx, key, versionID, 0, ToEnd)
		if err != nil {
			return nil, Object{}, err
		}

		if object.Size > limit {
			_ = body.Close()
			return nil, object, r.fail(ErrTooLarge, fmt.Errorf("%d bytes instead of at most %d", object.Size, limit))
		}

		data := make([]byte, object.Size)
		_, err = io.ReadFull(body, data)
		_ = body.Close()

		if err != nil {
			return nil, object, err
		}
		if object.SHA256 == [32]byte{} || object.SHA256 == sha256.Sum256(data) {
			return data, object, nil
		}
	}

	return nil, Object{}, r.fail(ErrChecksum, fmt.Errorf("in %d downloads", maxDownloads))
}

// download reads a range with as many requests as it takes.
type download struct {
	ctx     context.Context
	client  *Client
	request request

	object    Object // from the first answer
	position  int64
	remaining int64 // ToEnd until the first answer
	body      io.ReadCloser
	openedAt  int64 // the position at which body began
}

// open requests the rest of the range.
func (d *download) open() error {
	switch {
	case d.remaining != ToEnd:
		d.request.header = http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", d.position, d.position+d.remaining-1)}}
	case d.position > 0:
		d.request.header = http.Header{"Range": {fmt.Sprintf("bytes=%d-", d.position)}}
	}

	response, err := d.client.send(d.ctx, d.request)
	if failure, ok := errors.AsType[*Error](err); ok {
		located := *failure // the client's record of an outage shares the original
		located.Offset = d.position

		return &located
	}
	if err != nil {
		return err
	}

	if err := d.accept(response); err != nil {
		_ = response.Body.Close()
		return err
	}

	d.body, d.openedAt = response.Body, d.position

	return nil
}

// accept checks that an answer has the requested bytes of the same object as the answers before.
func (d *download) accept(response *http.Response) error {
	object := parseObject(d.request.key, response.Header)
	served := cmp.Or(response.Header.Get("Content-Range"), "bytes 0-")
	hasSize := response.ContentLength >= 0 || response.StatusCode == http.StatusPartialContent

	switch {
	case object.ETag == "" || !hasSize:
		return d.request.fail(ErrUnavailable, ErrNotS3)
	case d.object.ETag != "" && d.object.ETag != object.ETag:
		return d.request.fail(ErrChanged, fmt.Errorf("after %d bytes", d.position))
	case d.position+max(d.remaining, 0) > object.Size:
		return d.request.fail(ErrRange, fmt.Errorf("it has %d bytes", object.Size))
	case !strings.HasPrefix(served, fmt.Sprintf("bytes %d-", d.position)):
		return d.request.fail(ErrUnavailable, errors.New("the server sent another range than the requested one"))
	}

	d.object = object
	if d.remaining == ToEnd {
		d.remaining = object.Size - d.position
	}

	return nil
}

func (d *download) Read(buffer []byte) (n int, err error) {
	if d.remaining == 0 {
		return 0, io.EOF
	}

	buffer = buffer[:min(int64(len(buffer)), d.remaining)]
	err = d.client.retry(d.ctx, func() error {
		n, err = d.readOnce(buffer)
		return err
	})

	return n, err
}

func (d *download) readOnce(buffer []byte) (int, error) {
	if d.body == nil {
		if err := d.open(); err != nil {
			return 0, err
		}
	}

	n, err := d.body.Read(buffer)
	d.position += int64(n)
	d.remaining -= int64(n)

	if err != nil {
		_ = d.Close()
	}

	if err != nil && n == 0 {
		return 0, d.brokeOff(err)
	}

	return n, nil
}

// brokeOff returns the error for an answer that has ended too soon. An answer without any data suggests a damaged
// object, unless it has stalled: networks that drop large packets cause that too.
func (d *download) brokeOff(cause error) error {
	kind := ErrUnavailable
	if d.position == d.openedAt && !errors.Is(cause, ErrStalled) {
		kind = ErrUnreadable
	}

	// The cause isn't wrapped, so that no caller mistakes an early end for io.EOF.
	failure := d.request.fail(kind, fmt.Errorf("the download broke off at byte %d: %s", d.position, cause.Error()))
	failure.Offset = d.position

	return failure
}

func (d *download) Close() error {
	if d.body == nil {
		return nil
	}

	body := d.body
	d.body = nil

	return body.Close()
}
