package rest

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// The state writes the audit rows of changes. This file records the requests that change nothing.

// Equal requests share a row for so long.
const (
	refusalsShareRow = time.Minute
	readsShareRow    = time.Hour
)

// Caller says with which token and from where the request has come.
func (c *Call) Caller(v *fsm.View) fsm.Caller {
	caller := fsm.Caller{Address: c.ClientIP()}
	if t := c.Token; t != nil {
		if caller.Token = t.ID; t.Creator != t.User {
			caller.Creator = v.CreatorOf(t)
		}
	}

	return caller
}

// recordRefusal records a refusal that the state has not seen.
func (c *Call) recordRefusal(err error) {
	if c.User != nil && !c.sentChange {
		c.record(fsm.RefusalAction, c.Request.Method+" "+c.Request.URL.Path+": "+err.Error(), refusalsShareRow)
	}
}

// recordRead records the answer of a route that is [Route.Audited].
func (c *Call) recordRead() {
	action := c.Route.audited
	if action == "" || c.gin.Writer.Status() >= http.StatusMultipleChoices || c.Request.Method == http.MethodHead {
		return
	}

	switch action {
	case fsm.SearchAction:
		c.record(action, c.searchText(), readsShareRow)
	case fsm.BrowseAction: // a mount lists any number of folders
		c.record(action, "", readsShareRow)
	default:
		c.record(action, "", 0)
	}
}

// searchText returns the query without what differs between its pages.
func (c *Call) searchText() string {
	query := c.Request.URL.Query()
	query.Del("next")
	query.Del("limit")
	text, _ := url.QueryUnescape(query.Encode()) // it undoes the encoding

	return text
}

func (c *Call) record(action, detail string, sharesRow time.Duration) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context()), LookupTimeout)
	defer cancel()

	v, err := c.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return
	}

	row := command.RecordRequest{
		User:   c.User.Name,
		Caller: c.Caller(v),
		Action: action,
		Object: c.objectInPath(),
		Detail: fsm.Truncate(strings.ToValidUTF8(detail, "?"), fsm.MaxEventDetail),
	}
	if !c.recorded.isNew(row, c.Now(), sharesRow) {
		return
	}

	row.Request = c.requestID()
	if c.Cluster.Leadership().Leader != "" {
		if _, err = c.Cluster.Apply(ctx, "system:audit", &row); err == nil {
			return
		}
	}

	c.RecordLater(LateDownload{
		User:   row.User,
		Caller: row.Caller,
		Action: action,
		Object: row.Object,
		What:   row.Detail,
	})
}

// objectInPath returns the first object that the path names.
func (c *Call) objectInPath() fsm.ObjectRef {
	for _, p := range c.gin.Params {
		if noun := pathNouns[p.Key]; noun != "" {
			return fsm.ObjectRef{Noun: noun, ID: fsm.Truncate(strings.ToValidUTF8(p.Value, "?"), fsm.MaxName)}
		}
	}

	return fsm.ObjectRef{}
}

// recordedRequests knows until when a row stands for equal requests.
type recordedRequests struct {
	mu    sync.Mutex
	until map[command.RecordRequest]time.Time
}

func (r *recordedRequests) isNew(row command.RecordRequest, now time.Time, lasts time.Duration) bool {
	const maxRemembered = 10_000 // forgetting only costs further rows

	r.mu.Lock()
	defer r.mu.Unlock()

	left := r.until[row].Sub(now)
	if left > 0 && left <= lasts {
		return false
	}
	if r.until == nil || len(r.until) >= maxRemembered {
		r.until = make(map[command.RecordRequest]time.Time)
	}

	r.until[row] = now.Add(lasts)
	return true
}
