package backupapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"bcm/internal/advice"
	"bcm/internal/credential"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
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
	count   func(bytes int) // nil unless a mount reads
}

func newDownload(c *rest.Call, s backend.Stored) *download {
	return &download{
		ResponseWriter: c.Writer,
		call:           c,
		stored:         s,
		status:         http.StatusOK,
	}
}

// inRanges is the form of a download whose requests share one row of the audit trail for an hour.
const inRanges = "in ranges"

// record writes the download to the audit trail, before any data is sent. Data must stay available while the
// managers can't record anything, so then it is recorded later.
func (d *download) record(path, form string) error {
	c := d.call
	cmd := &command.RecordDownload{ID: d.stored.Backup, Path: strings.ToValidUTF8(path, "\uFFFD"), Form: form}

	var err error = fsm.Errorf(fsm.Unavailable, "the managers have no leader")
	if c.Cluster.Leadership().Leader != "" {
		if form == inRanges && cmd.IsRecorded(c.View, "user:"+c.User.Name, table.At(c.Now())) {
			return nil
		}

		_, err = c.ApplyBy(c.Context(), "user:"+c.User.Name, cmd)
	}

	if err == nil || fsm.CodeOf(err) == fsm.Denied {
		return err
	}

	c.Logger.Warn("a download is not in the audit trail yet",
		"user", c.User.Name, "backup", d.stored.Backup, "path", path, "reason", err)

	what := fsm.Truncate(strings.TrimSpace(cmd.Path+" "+form), fsm.MaxEventDetail)
	c.RecordLater(rest.LateDownload{
		User:   c.User.Name,
		Caller: c.Caller(c.View),
		Backup: cmd.ID,
		What:   what,
	})

	return nil
}

func (d *download) WriteHeader(status int) { d.status = status }

func (d *download) Write(p []byte) (int, error) {
	if d.readErr != nil { // http.ServeContent would send its own text
		return 0, d.readErr
	}

	if d.count != nil {
		d.count(len(p))
	}

	d.begin()
	giveWay()
	return d.ResponseWriter.Write(p)
}

// runningDownloads counts the downloads of this process that have begun.
var runningDownloads atomic.Int64

// giveWay pauses one of many downloads while goroutines queue up for a processor. Go has no priorities, so raft's
// heartbeats would wait in that queue until an election begins.
func giveWay() {
	running := runningDownloads.Load()
	if running <= 2 {
		return
	}

	began := time.Now()
	runtime.Gosched()
	if queued := time.Since(began); queued > 2*time.Millisecond {
		time.Sleep(min(queued*time.Duration(running), time.Second))
	}
}

func (d *download) begin() {
	if !d.begun {
		d.begun = true
		runningDownloads.Add(1)
		context.AfterFunc(d.call.Request.Context(), func() { runningDownloads.Add(-1) })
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

	err = explainDamage(d.call, d.stored, err)
	if d.begun {
		d.call.Logger.Warn("a download from a backup broke off", "backup", d.stored.Backup, "error", err)
		_ = http.NewResponseController(d.ResponseWriter).Flush() // so that the client resumes at the damage
		panic(http.ErrAbortHandler)
	}

	for _, name := range []string{"Content-Disposition", "Content-Length", "Content-Range", "ETag"} {
		d.Header().Del(name)
	}

	if errors.Is(err, credential.ErrFound) {
		return fsm.Errorf(fsm.Denied, "the file is withheld: %v; you can restore it to its origin", err)
	}
	if _, ok := errors.AsType[*fsm.Error](err); !ok {
		err = fsm.Errorf(fsm.Unavailable, "the backup cannot be read: %v", err)
	}

	return err
}

// explainDamage replaces an error about damaged data by one that says what to do.
func explainDamage(c *rest.Call, s backend.Stored, err error) error {
	if !errors.Is(err, fsm.ErrDamaged) {
		return err
	}

	c.Logger.Error("a download found damaged data", "backup", s.Backup, "error", err)
	return fsm.Errorf(fsm.Conflict, "the stored data of backup %s is damaged; to find all affected backups, run: "+
		"bcm storage repository verify %s", s.Backup,
		advice.Quote(model.RepositoryName(c.View, s.Repository.Namespace)))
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
