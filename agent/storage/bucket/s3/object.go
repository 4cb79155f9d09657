package s3

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"bcm/fsm"
)

// Object describes one version of an object, or a delete marker.
type Object struct {
	Key       string // relative to the prefix
	VersionID string // empty or "null" in buckets without versions
	Size      int64
	ETag      string    // without quotation marks
	Modified  time.Time // by the bucket's clock

	// These fields are only set in listings.
	Latest       bool
	DeleteMarker bool
	StorageClass string

	// These fields are not set in listings. Anybody with write access can forge the SHA-256.
	SHA256   [32]byte          // as given to Put; zero if the object has none
	Metadata map[string]string // with names in lower case
	Lock     Lock              // zero if there is none, or if the server doesn't show it; see [Client.GetLock]
	Expires  bool              // a lifecycle rule is going to delete the object

	uploadID string
}

const (
	metadataPrefix   = "X-Amz-Meta-"
	sha256Header     = metadataPrefix + "Sha256"
	uploadHeader     = metadataPrefix + "Upload"
	expirationHeader = "X-Amz-Expiration"
	versionHeader    = "X-Amz-Version-Id"
	versionParameter = "versionId"
)

// parseObject reads the header of an answer to HEAD or GET.
func parseObject(key string, header http.Header) Object {
	object := Object{
		Key:       key,
		VersionID: header.Get(versionHeader),
		ETag:      strings.Trim(header.Get("ETag"), `"`),
		Metadata:  make(map[string]string),
		Lock:      parseLock(header.Get(lockModeHeader), header.Get(lockUntilHeader)),
		Expires:   header.Get(expirationHeader) != "",
		uploadID:  header.Get(uploadHeader),
	}

	size := header.Get("Content-Length")
	if _, total, ok := strings.Cut(header.Get("Content-Range"), "/"); ok {
		size = total
	}

	object.Size, _ = strconv.ParseInt(size, 10, 64)
	object.Modified, _ = http.ParseTime(header.Get("Last-Modified"))

	sum, err := hex.DecodeString(header.Get(sha256Header))
	if err == nil && len(sum) == len(object.SHA256) {
		object.SHA256 = [32]byte(sum)
	}

	for name := range header {
		short, isMetadata := strings.CutPrefix(name, metadataPrefix)
		if isMetadata && name != sha256Header && name != uploadHeader {
			object.Metadata[strings.ToLower(short)] = header.Get(name)
		}
	}

	return object
}

func versionQuery(versionID string) url.Values {
	if versionID == "" {
		return url.Values{}
	}

	return url.Values{versionParameter: {versionID}}
}

func readRequest(method, key, versionID string) request {
	return request{
		operation: "reading",
		method:    method,
		key:       key,
		query:     versionQuery(versionID),
		cost:      fsm.BucketUse{Reads: 1},
	}
}

// Head describes a version of an object, or the current one if versionID is empty.
func (c *Client) Head(ctx context.Context, key, versionID string) (object Object, err error) {
	err = c.retry(ctx, func() error {
		object, err = c.headOnce(ctx, key, versionID)
		return err
	})

	return object, err
}

func (c *Client) headOnce(ctx context.Context, key, versionID string) (Object, error) {
	r := readRequest(http.MethodHead, key, versionID)
	header, err := c.sendForHeader(ctx, r)

	// The answer to HEAD has no error code. Only the answer to GET tells a missing object from a
	// missing bucket, and a missing right from too many requests.
	failure, _ := errors.AsType[*Error](err)
	if failure != nil && failure.Code == "" && failure.Status != 0 && failure.Status < 500 {
		r.method, r.header = http.MethodGet, http.Header{"Range": {"bytes=0-0"}}
		header, err = c.sendForHeader(ctx, r)
	}

	switch {
	case errors.Is(err, ErrRange): // an empty object appeared between the two requests
		return Object{}, r.fail(ErrUnavailable, ErrChanged)
	case err != nil:
		return Object{}, err
	case header.Get("ETag") == "":
		return Object{}, r.fail(ErrUnavailable, ErrNotS3)
	}

	return parseObject(key, header), nil
}

// Delete removes a version of an object or a delete marker for good. It succeeds if there is none.
// In a bucket with versions, an empty versionID only adds a delete marker.
func (c *Client) Delete(ctx context.Context, key, versionID string) error {
	r := request{
		operation: "deleting",
		method:    http.MethodDelete,
		key:       key,
		query:     versionQuery(versionID),
		cost:      fsm.BucketUse{Deletes: 1},
	}
	if key == "" { // the request would be for the bucket itself
		return r.fail(ErrRefused, errors.New("the key is empty"))
	}

	err := c.retry(ctx, func() error {
		_, err := c.sendForHeader(ctx, r)
		return err
	})
	if errors.Is(err, ErrMissing) {
		return nil
	}

	// versitygw calls the ID of a deleted version invalid. Others mean a malformed one, so ask.
	if versionID != "" && hasCode(err, "InvalidArgument") {
		if _, headErr := c.Head(ctx, key, versionID); errors.Is(headErr, ErrMissing) {
			return nil
		}
	}

	return err
}
