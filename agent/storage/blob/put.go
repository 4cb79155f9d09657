package blob

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
)

// Put stores a blob. It succeeds if the blob already exists with the same content, and returns
// [ErrExists] if the content differs, unless replace is set and the name is [IsReplaceable].
func (c *Client) Put(ctx context.Context, name string, body Body, replace bool) (info Info, err error) {
	u := &upload{
		client:  c,
		name:    name,
		body:    body,
		replace: replace,
		sum:     sync.OnceValues(func() ([32]byte, error) { return checksum(body) }),
	}

	err = c.retry(ctx, "store blob "+name, func(ctx context.Context, base string) error {
		info, err = u.try(ctx, base)
		return err
	})

	info.Size = int64(body.Length())
	return info, err
}

// upload is a call of [Client.Put].
type upload struct {
	client  *Client
	name    string
	body    Body
	replace bool
	sum     func() ([32]byte, error) // computes the SHA-256 at its first call
}

// try makes one attempt.
func (u *upload) try(ctx context.Context, base string) (info Info, err error) {
	// A retry computes the SHA-256, which also reveals a body that has changed in the spool. A storage compares the
	// key file by its SHA-256.
	if u.body.Length() >= minQuickSize && !isRetry(ctx) && u.name != KeyName {
		info, err = u.sendWithQuickSum(ctx, base)
	} else {
		info, err = u.sendWithSum(ctx, base)
	}

	r, isRefusal := errors.AsType[*refusal](err)
	if isRefusal && r.code == CodeExists {
		sum, sumErr := u.sum()
		if sumErr == nil && r.info.Sum == sum {
			return r.info, nil // stored by an earlier attempt whose response was lost, or by another client
		}
	}

	return info, err
}

func (u *upload) sendWithQuickSum(ctx context.Context, base string) (Info, error) {
	sum, err := quickSum(u.body)
	if err != nil {
		return Info{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}

	return u.send(ctx, base, HeaderQuickSum, strconv.FormatUint(sum, 16))
}

func (u *upload) sendWithSum(ctx context.Context, base string) (Info, error) {
	sum, err := u.sum()
	if err != nil {
		return Info{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}

	return u.send(ctx, base, HeaderSum, hex.EncodeToString(sum[:]))
}

func (u *upload) send(ctx context.Context, base, sumHeader, sum string) (Info, error) {
	revocable := &revocableBody{ReadCloser: u.body.Open()}
	defer revocable.revoke()

	content := paced(ctx, revocable)
	req, err := u.client.request(ctx, http.MethodPut, base, u.name, content)
	if err != nil {
		return Info{}, errors.Join(err, content.Close())
	}

	req.ContentLength = int64(u.body.Length())
	if req.ContentLength == 0 {
		req.Body = http.NoBody
	}

	req.Header.Set(sumHeader, sum)
	if !u.replace {
		req.Header.Set("If-None-Match", "*")
	}
	if ctx.Value(headroomKey{}) != nil {
		req.Header.Set(HeaderHeadroom, "1")
	}
	if purpose, ok := ctx.Value(purposeKey{}).(Purpose); ok {
		req.Header.Set(HeaderPurpose, string(purpose))
	}

	var info Info
	err = u.client.exchange(req, http.StatusCreated, func(resp *http.Response) error {
		info, err = infoOf(resp, u.name)
		return err
	})

	return info, err
}
