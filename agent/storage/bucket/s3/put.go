package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"net/http"
	"strings"

	"bcm/fsm"
)

// Upload is an object to store.
type Upload struct {
	Key    string
	Body   io.ReaderAt // read again for each attempt
	Size   int64
	SHA256 [32]byte // the server checks it, and it is stored with the object

	// Metadata has names in lower case and values in ASCII. "sha256" and "upload" are reserved.
	Metadata map[string]string
	Lock     Lock

	// The conditions are left out if the bucket lacks the capability.
	IfAbsent bool   // store only if the key has no current version
	IfMatch  string // store only if the current version has this ETag
}

// NewUpload returns the upload of data in memory.
func NewUpload(key string, data []byte) Upload {
	return Upload{
		Key:    key,
		Body:   bytes.NewReader(data),
		Size:   int64(len(data)),
		SHA256: sha256.Sum256(data),
	}
}

// Put stores an object with a single request, and returns its new version. If an answer is lost, Put checks
// whether the object has arrived before it sends it again.
//
// If a condition fails, the error is [ErrExists], and the result describes the current version. The
// result is zero if there is none.
func (c *Client) Put(ctx context.Context, upload Upload) (Object, error) {
	r, err := c.putRequest(upload)
	if err != nil {
		return Object{}, err
	}

	attempts := &putAttempts{
		client:  c,
		upload:  upload,
		request: r,
	}

	var object Object

	err = c.retry(ctx, func() error {
		object, err = attempts.next(ctx)
		return err
	})

	return object, err
}

func (c *Client) putRequest(upload Upload) (request, error) {
	r := request{
		operation: "storing",
		method:    http.MethodPut,
		key:       upload.Key,
		header:    c.putHeader(upload),
		body:      upload.Body,
		size:      upload.Size,
		cost:      fsm.BucketUse{Writes: 1},
	}
	if upload.Key == "" { // the request would create a bucket
		return r, r.fail(ErrRefused, errors.New("the key is empty"))
	}

	if c.Capabilities().SHA256 {
		r.header.Set("X-Amz-Checksum-Sha256", base64.StdEncoding.EncodeToString(upload.SHA256[:]))
		r.header.Set(payloadHeader, "UNSIGNED-PAYLOAD") // the checksum is signed; the server needn't hash twice

		return r, nil
	}

	md5Hash := md5.New()
	if err := upload.verify(md5Hash); err != nil {
		return r, r.fail(ErrChecksum, err)
	}

	r.header.Set("Content-Md5", base64.StdEncoding.EncodeToString(md5Hash.Sum(nil)))
	r.header.Set(payloadHeader, hex.EncodeToString(upload.SHA256[:]))

	return r, nil
}

func (c *Client) putHeader(upload Upload) http.Header {
	header := http.Header{"Content-Type": {"application/octet-stream"}}
	for name, value := range upload.Metadata {
		header.Set(metadataPrefix+name, value)
	}

	header.Set(sha256Header, hex.EncodeToString(upload.SHA256[:]))
	header.Set(uploadHeader, rand.Text())

	if c.config.Encryption != "" {
		header.Set("X-Amz-Server-Side-Encryption", c.config.Encryption)
	}
	if c.config.KMSKey != "" {
		header.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", c.config.KMSKey)
	}

	if upload.Lock.Mode != fsm.NoLock {
		header.Set(lockModeHeader, upload.Lock.retention().Mode)
		header.Set(lockUntilHeader, upload.Lock.retention().Until)
	}

	capabilities := c.Capabilities()
	if upload.IfAbsent && capabilities.ConditionalCreate {
		header.Set("If-None-Match", "*")
	}

	if upload.IfMatch != "" && capabilities.ConditionalReplace {
		header.Set("If-Match", `"`+upload.IfMatch+`"`)

		if capabilities.UnquotedETag {
			header.Set("If-Match", upload.IfMatch)
		}
	}

	return header
}

// verify compares the body with its size and SHA-256, and also writes it to the other hashes.
func (u Upload) verify(others ...hash.Hash) error {
	sum := sha256.New()

	writers := []io.Writer{sum}
	for _, other := range others {
		writers = append(writers, other)
	}

	size, err := io.Copy(io.MultiWriter(writers...), io.NewSectionReader(u.Body, 0, u.Size))
	if err != nil {
		return fmt.Errorf("reading the data to upload: %w", err)
	}
	if size != u.Size || [32]byte(sum.Sum(nil)) != u.SHA256 {
		return errors.New("the data changed on this host before the upload")
	}

	return nil
}

// putAttempts is the state of one call of Put.
type putAttempts struct {
	client  *Client
	upload  Upload
	request request

	mayHaveArrived bool // an earlier attempt ended without a clear answer
}

func (p *putAttempts) next(ctx context.Context) (Object, error) {
	if p.mayHaveArrived {
		current, err := p.current(ctx)
		if err != nil || p.isOwn(current) {
			return current, err
		}
	}

	header, err := p.client.sendForHeader(ctx, p.request)

	switch {
	case err == nil && header.Get("ETag") == "":
		err = p.request.fail(ErrUnavailable, ErrNotS3)
	case err == nil:
		return p.stored(header), nil
	case errors.Is(err, ErrExists) || errors.Is(err, ErrMissing):
		return p.resolveConflict(ctx, err)
	case hasCode(err, checksumCodes...):
		if localErr := p.upload.verify(); localErr != nil {
			return Object{}, p.request.fail(ErrChecksum, localErr)
		}

		return Object{}, err // changed on the way
	}

	p.mayHaveArrived = p.mayHaveArrived || !hasCode(err, slowDownCodes...)

	return Object{}, err
}

// resolveConflict handles a failed condition. The conflicting object may be this call's own, from an earlier
// attempt that arrived late.
func (p *putAttempts) resolveConflict(ctx context.Context, conflict error) (Object, error) {
	current, err := p.current(ctx)
	if err != nil || p.isOwn(current) {
		return current, err
	}

	if errors.Is(conflict, ErrMissing) { // the version that IfMatch names was deleted
		conflict = p.request.fail(ErrExists, errors.New("the version to replace is gone"))
	}

	return current, conflict
}

// current returns the current version, or zero if there is none or the access keys may not read it.
func (p *putAttempts) current(ctx context.Context) (Object, error) {
	object, err := p.client.headOnce(ctx, p.upload.Key, "")
	if errors.Is(err, ErrMissing) || errors.Is(err, ErrDenied) {
		return Object{}, nil
	}

	if p.isOwn(object) {
		object.Lock = p.upload.Lock.rounded()
	}

	return object, err
}

// isOwn reports whether this call has stored the object. It returns false for the same data from another call,
// because its lock and metadata may differ.
func (p *putAttempts) isOwn(object Object) bool {
	sameData := object.SHA256 == p.upload.SHA256 && object.Size == p.upload.Size

	return sameData && object.uploadID == p.request.header.Get(uploadHeader)
}

func (p *putAttempts) stored(header http.Header) Object {
	return Object{
		Key:       p.upload.Key,
		VersionID: header.Get(versionHeader),
		Size:      p.upload.Size,
		ETag:      strings.Trim(header.Get("ETag"), `"`),
		Modified:  p.client.Now(),
		SHA256:    p.upload.SHA256,
		Metadata:  maps.Clone(p.upload.Metadata),
		Lock:      p.upload.Lock.rounded(),
		Expires:   header.Get(expirationHeader) != "",
	}
}
