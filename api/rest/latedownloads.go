package rest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/internal/jsonfile"
	"bcm/pki"
)

// maxLateDownloads is the number of waiting downloads from which further ones share a row for each user and backup.
const maxLateDownloads = 1000

// LateDownload is a download, or another request without a change, that the audit trail could not take at its time.
type LateDownload struct {
	ID      string    `json:"id"` // keeps it from being recorded twice
	At      time.Time `json:"at"`
	User    string    `json:"user"`
	Backup  string    `json:"backup"`
	What    string    `json:"what"`              // such as "/srv as zip"
	Counted bool      `json:"counted,omitempty"` // the history has it already

	Caller fsm.Caller `json:"caller,omitzero"`

	// Only of other requests than downloads:
	Action string        `json:"action,omitempty"`
	Object fsm.ObjectRef `json:"object,omitzero"`
}

// lateDownloads has the downloads that wait for the audit trail, the oldest first.
type lateDownloads struct {
	mu      sync.Mutex
	waiting []LateDownload
}

type lateDownloadsFile struct {
	Waiting []LateDownload `json:"waiting"`
}

func (a *API) lateFile() jsonfile.File[lateDownloadsFile] {
	return jsonfile.File[lateDownloadsFile]{Path: a.LateDownloadsFile, Mode: 0o600, Format: 1}
}

// loadLateDownloads reads what an earlier process has left. A damaged file must not keep the manager from starting.
func (a *API) loadLateDownloads() {
	saved, err := a.lateFile().Read()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		aside := a.LateDownloadsFile + ".unread" // so that new downloads don't replace them
		err = errors.Join(err, os.Rename(a.LateDownloadsFile, aside))
		a.Logger.Error("some downloads can't be added to the audit trail", "file", aside, "error", err)
	}

	a.late.waiting = saved.Waiting
}

// changeLateDownloads changes the waiting downloads, and saves them.
func (a *API) changeLateDownloads(change func([]LateDownload) []LateDownload) {
	a.late.mu.Lock()
	defer a.late.mu.Unlock()

	before := len(a.late.waiting)
	a.late.waiting = change(a.late.waiting)
	if len(a.late.waiting) == before || a.LateDownloadsFile == "" {
		return
	}

	if err := a.lateFile().Write(lateDownloadsFile{a.late.waiting}); err != nil {
		a.Logger.Warn("cannot save the downloads that wait for the audit trail", "error", err)
	}
}

// RecordLater keeps a download until the audit trail takes it.
func (a *API) RecordLater(d LateDownload) {
	d.ID, d.At = pki.NewID(), a.Now()
	a.changeLateDownloads(func(waiting []LateDownload) []LateDownload {
		if len(waiting) >= maxLateDownloads {
			d.What = "further files"
			d.Caller = fsm.Caller{}
			d.Object = fsm.ObjectRef{}
		}

		isSame := func(w LateDownload) bool {
			w.ID = d.ID
			w.At = d.At
			w.Counted = d.Counted
			return w == d
		}
		if slices.ContainsFunc(waiting, isSame) {
			return waiting
		}

		return append(waiting, d)
	})
}

// RecordLateDownloads adds the waiting downloads to the audit trail whenever there is a leader, until ctx ends.
func (a *API) RecordLateDownloads(ctx context.Context) {
	for backoff.Sleep(ctx, time.Second) == nil {
		a.late.mu.Lock()
		waiting := slices.Clone(a.late.waiting)
		a.late.mu.Unlock()

		recorded := 0
		for recorded < len(waiting) && a.recordLate(ctx, waiting[recorded]) {
			recorded++
		}

		a.changeLateDownloads(func(all []LateDownload) []LateDownload { return all[recorded:] })
	}
}

// recordLate writes a row in the name of the cluster, because the user may have lost all rights.
func (a *API) recordLate(ctx context.Context, d LateDownload) (done bool) {
	if a.Cluster.Leadership().Leader == "" {
		return false
	}

	at := d.At.UTC().Format(time.RFC3339)
	var cmd fsm.Command = &command.RecordDownload{
		ID:      d.Backup,
		Form:    fmt.Sprintf("read by %s at %s through %s: %s", d.User, at, a.Name, d.What),
		Counted: d.Counted,
		Late:    true,
	}
	if d.Action != "" {
		detail := strings.TrimSuffix(fmt.Sprintf("at %s through %s: %s", at, a.Name, d.What), ": ")
		cmd = &command.RecordRequest{
			User:   d.User,
			Caller: d.Caller,
			Action: d.Action,
			Object: d.Object,
			Detail: detail,
		}
	}

	ctx = context.WithValue(ctx, fsm.CallerKey{}, d.Caller)
	_, err := a.Cluster.Apply(fsm.WithRequest(ctx, d.ID, nil), "system:download", cmd)

	return err == nil
}
