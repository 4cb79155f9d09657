package command

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/backoff"
	"bcm/internal/sparse"
)

// Download saves a response to a new file, or writes it to standard output. It closes the body.
func Download(cmd *cobra.Command, g *Grid, res Response, to string) error {
	content := &resumableBody{
		ctx:    cmd.Context(),
		grid:   g,
		url:    res.Request.URL,
		body:   res.Body,
		etag:   res.Header.Get("ETag"),
		length: res.ContentLength,
	}
	defer func() { _ = content.body.Close() }() // only reading

	if to == "-" {
		_, err := io.Copy(cmd.OutOrStdout(), content)
		return err
	}

	n, err := Save(to, content, nil)
	if err != nil {
		return err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "%s: %s\n", format.Line(to), format.Size(n))
	return nil
}

// Save writes a stream to a new file with mode 0600. The file appears under its name only
// when it is complete and check, which may be nil, has accepted it.
func Save(path string, from io.Reader, check func(f *os.File) error) (n int64, err error) {
	info, err := os.Stat(path)
	if err == nil && info.Mode()&os.ModeDevice != 0 {
		return 0, usage.Errorf("%s is a device; to overwrite it, "+
			"write to standard output with - and add: | dd of=%[1]s bs=1M", path)
	}
	if _, err := os.Lstat(path); err == nil {
		return 0, usage.Errorf("%s already exists; choose another name, or remove it first", path)
	}
	return Replace(path, from, check)
}

// Replace is like [Save], but replaces an existing file once the new one is complete.
func Replace(path string, from io.Reader, check func(f *os.File) error) (n int64, err error) {
	f, err := os.OpenFile(path+".part", os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return 0, err
	}
	if err := f.Chmod(0o600); err != nil { // a leftover file may be readable by others
		return 0, errors.Join(err, f.Close())
	}

	out := &sparse.Writer{File: f}
	blocks := bufio.NewWriterSize(out, 256<<10)

	n, err = io.Copy(blocks, from)
	err = cmp.Or(err, blocks.Flush(), out.Finish())
	if err == nil && check != nil {
		if _, err = f.Seek(0, io.SeekStart); err == nil {
			err = check(f)
		}
	}

	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(path+".part", path)
	}
	if err != nil {
		return n, errors.Join(err, os.Remove(path+".part"))
	}

	return n, nil
}

// maxResumes is how often in a row a download is resumed without receiving any data.
const maxResumes = 10

// resumableBody is a response body that survives broken connections: it continues at the same
// position with any manager that responds. Responses without an ETag, such as archives,
// can't be resumed.
type resumableBody struct {
	ctx      context.Context
	grid     *Grid
	url      *url.URL
	body     io.ReadCloser
	etag     string
	length   int64 // of the whole file; -1 if unknown
	offset   int64 // bytes read so far
	attempts int   // since data was last received
}

func (r *resumableBody) Read(p []byte) (int, error) {
	for {
		n, err := r.body.Read(p)
		r.offset += int64(n)
		if n > 0 {
			r.attempts = 0
			return n, nil // the next call returns the error again
		}

		if r.offset == r.length { // with HTTP/2, the connection can still break before the response ends
			return 0, io.EOF
		}

		complete := errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)
		if err == nil || complete || r.ctx.Err() != nil {
			return 0, err
		}
		if r.etag == "" {
			return 0, fmt.Errorf("the download was interrupted after %s: %w\nIf stored data is damaged, "+
				"\"bcm alert list\" soon names the repository; check it with \"bcm storage repository verify\"",
				format.Size(r.offset), err)
		}

		if err := r.resume(err); err != nil {
			return 0, err
		}
	}
}

// resume requests the rest of the file, with several attempts.
func (r *resumableBody) resume(cause error) error {
	for ; r.attempts < maxResumes; r.attempts++ {
		if err := backoff.Sleep(r.ctx, r.grid.RetryPause); err != nil {
			return err
		}

		res, err := r.grid.managers.Continue(r.ctx, r.url.EscapedPath(), r.url.Query(), r.offset, r.etag)
		if err != nil {
			cause = r.grid.networkError(r.ctx, err)
			if !IsTemporary(cause) {
				break
			}
			continue
		}

		etag := res.Header.Get("ETag")
		if res.StatusCode == http.StatusOK && etag != "" && etag != r.etag {
			return errors.Join(errors.New("the file changed during the download; start again"), res.Body.Close())
		}

		_ = r.body.Close() // the connection is broken
		r.body = res.Body
		if res.StatusCode == http.StatusOK { // the manager sends the whole file again
			if _, err := io.CopyN(io.Discard, r.body, r.offset); err != nil {
				cause = err
				continue
			}
		}

		r.attempts++
		return nil
	}

	return fmt.Errorf("the download was interrupted after %s: %w", format.Size(r.offset), cause)
}
