package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"net/http"
	"strings"
	"time"

	"bcm/fsm"
)

// Lock is an S3 object lock, which protects a version of an object from deletion. The zero value is no lock.
type Lock struct {
	Mode  fsm.LockMode
	Until time.Time // by the bucket's clock; requests round it up to a whole second
}

const (
	lockModeHeader  = "X-Amz-Object-Lock-Mode"
	lockUntilHeader = "X-Amz-Object-Lock-Retain-Until-Date"
)

// retention is a lock as S3 writes it.
type retention struct {
	Mode  string `xml:"Mode"`
	Until string `xml:"RetainUntilDate"`
}

func (l Lock) rounded() Lock {
	if l.Mode == fsm.NoLock {
		return Lock{}
	}

	return Lock{Mode: l.Mode, Until: l.Until.Add(time.Second - 1).Truncate(time.Second).UTC()}
}

func (l Lock) retention() retention {
	return retention{Mode: strings.ToUpper(string(l.Mode)), Until: l.rounded().Until.Format(time.RFC3339)}
}

func parseLock(mode, until string) Lock {
	end, err := time.Parse(time.RFC3339, until)
	if err != nil || mode == "" {
		return Lock{}
	}

	return Lock{Mode: fsm.LockMode(strings.ToLower(mode)), Until: end.UTC()}
}

func retentionRequest(key, versionID string) request {
	r := readRequest(http.MethodGet, key, versionID)
	r.operation = "reading the lock of"
	r.query.Set("retention", "")

	return r
}

// ExtendLock sets or extends the lock of a version. It fails with [ErrLocked] if the version has a
// lock that ends later or can't change to this mode; some servers answer [ErrDenied] instead.
func (c *Client) ExtendLock(ctx context.Context, key, versionID string, lock Lock) error {
	var body bytes.Buffer

	root := xml.StartElement{Name: xml.Name{Space: "http://s3.amazonaws.com/doc/2006-03-01/", Local: "Retention"}}
	if err := xml.NewEncoder(&body).EncodeElement(lock.retention(), root); err != nil {
		return err
	}

	md5Sum, sha256Sum := md5.Sum(body.Bytes()), sha256.Sum256(body.Bytes())

	r := retentionRequest(key, versionID)
	r.operation, r.method = "extending the lock of", http.MethodPut
	r.body, r.size = bytes.NewReader(body.Bytes()), int64(body.Len())
	r.cost = fsm.BucketUse{Writes: 1}

	r.header = http.Header{
		"Content-Md5": {base64.StdEncoding.EncodeToString(md5Sum[:])},
		payloadHeader: {hex.EncodeToString(sha256Sum[:])},
	}

	attempts := 0
	err := c.retry(ctx, func() error {
		attempts++
		_, err := c.sendForHeader(ctx, r)

		return err
	})

	// Some servers refuse a date that the lock already has. That happens if an earlier attempt succeeded but
	// its answer was lost.
	if attempts > 1 && err != nil && !IsOutage(err) {
		current, readErr := c.GetLock(ctx, key, versionID)
		if readErr == nil && current.Mode == lock.Mode && !current.Until.Before(lock.Until) {
			return nil
		}
	}

	return err
}

// GetLock returns the lock of a version, also if it has ended. It is zero if there never was one.
func (c *Client) GetLock(ctx context.Context, key, versionID string) (Lock, error) {
	var found retention

	r := retentionRequest(key, versionID)
	err := c.retry(ctx, func() error { return c.sendForDocument(ctx, r, &found) })

	if hasCode(err, "NoSuchObjectLockConfiguration", "ObjectLockConfigurationNotFoundError") {
		return Lock{}, nil
	}

	return parseLock(found.Mode, found.Until), err
}
