package backupapi

import (
	"errors"
	"io"
	"net/http"
	"strings"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// download is a response with stored data. It sends its status only with the first byte, so an error
// before that reaches the client as a message. A client that resumes a broken download learns the
// cause in this way.
type download struct {
	http.ResponseWriter
	call   *rest.Call
	stored backend.Stored

	status  int
	begun   bool
	readErr error
}

func newDownload(c *rest.Call, s backend.Stored) *download {
	return &download{
		ResponseWriter: c.Writer,
		call:           c,
		stored:         s,
		status:         http.StatusOK,
	}
}

// record writes the download to the audit trail, before any data is sent. Data must stay available while the
// managers can't record anything, so then only the log has it.
func (d *download) record(path, form string) error {
	c := d.call
	var err error = fsm.Errorf(fsm.Unavailable, "the managers have no leader, or run an older version")
	if c.Cluster.Leadership().Leader != "" && c.View.Version() >= fsm.HistorySince {
		cmd := &command.RecordDownload{ID: d.stored.Backup, Path: strings.ToValidUTF8(path, "\uFFFD"), Form: form}
		_, err = c.ApplyBy(c.Context(), "user:"+c.User.Name, cmd)
	}

	if err == nil || fsm.CodeOf(err) == fsm.Denied {
		return err
	}

	c.Logger.Warn("a download is not in the audit trail",
		"user", c.User.Name, "backup", d.stored.Backup, "path", path, "reason", err)

	return nil
}

func (d *download) WriteHeader(status int) { d.status = status }

func (d *download) Write(p []byte) (int, error) {
	if d.readErr != nil { // http.ServeContent would send its own text
		return 0, d.readErr
	}

	d.begin()
	return d.ResponseWriter.Write(p)
}

func (d *download) begin() {
	if !d.begun {
		d.begun = true
		d.ResponseWriter.WriteHeader(d.status)
	}
}

// end completes the response, or returns the error for it. If data was sent, it aborts the connection
// instead, so that the client can't take the data for complete.
func (d *download) end(err error) error {
	if err == nil {
		d.begin()
		return nil
	}

	if errors.Is(err, fsm.ErrDamaged) {
		d.call.Logger.Error("a download found damaged data", "backup", d.stored.Backup, "error", err)
		err = fsm.Errorf(fsm.Conflict, "the stored data of backup %s is damaged; to find all affected backups, run: "+
			"bcm repository verify %s", d.stored.Backup,
			model.RepositoryName(d.call.View, d.stored.Repository.Namespace))
	}

	if d.begun {
		d.call.Logger.Warn("a download from a backup broke off", "backup", d.stored.Backup, "error", err)
		_ = http.NewResponseController(d.ResponseWriter).Flush() // so that the client resumes at the damage
		panic(http.ErrAbortHandler)
	}

	for _, name := range []string{"Content-Disposition", "Content-Length", "Content-Range", "ETag"} {
		d.Header().Del(name)
	}

	if _, ok := errors.AsType[*fsm.Error](err); !ok {
		err = fsm.Errorf(fsm.Unavailable, "the backup cannot be read: %v", err)
	}

	return err
}

// watchedFile tells a download of the error that ends reading early.
type watchedFile struct {
	io.ReadSeeker
	download *download
}

func (f watchedFile) Read(p []byte) (int, error) {
	n, err := f.ReadSeeker.Read(p)
	if n > 0 && err != nil {
		return n, nil //nolint:nilerr // the next call returns the error again
	}

	if err != nil && !errors.Is(err, io.EOF) {
		f.download.readErr = err
	}
	return n, err
}

func (f watchedFile) Seek(offset int64, whence int) (int64, error) {
	at, err := f.ReadSeeker.Seek(offset, whence)
	if err != nil {
		f.download.readErr = err
	}
	return at, err
}
