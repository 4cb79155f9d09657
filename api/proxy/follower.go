package proxy

import (
	"context"
	"strings"
	"time"

	"bcm/fsm"
)

// catchUpTimeout limits how long a request for an unknown server waits for the newest state.
const catchUpTimeout = time.Second

// servedByFollower reports whether this manager forwards a request of a server's own client even if
// it is a follower.
//
// Clients drop Basic credentials when a redirect leads to another address, and many send them
// only after a 401 from the address that they were configured with. So requests with Basic
// credentials or with none are not redirected. Sessions and the logins that open them are,
// because the leader remembers the server of each session.
func (q *Request) servedByFollower() bool {
	if authorization := q.r.Header.Get("Authorization"); authorization != "" {
		scheme, _, _ := strings.Cut(authorization, " ")
		return strings.EqualFold(scheme, "Basic")
	}
	return q.r.Header.Get(sessionHeader) == "" && !q.isLogin()
}

// findDestinationFresh is like findDestination, but tries again with the newest state if the server
// is not found: the client may have learned the address from a manager that is ahead of this one.
func (q *Request) findDestinationFresh() error {
	notFound := q.findDestination()
	if notFound == nil || fsm.CodeOf(notFound) != fsm.NotFound {
		return notFound
	}

	ctx, cancel := context.WithTimeout(q.r.Context(), catchUpTimeout)
	defer cancel()

	view, err := q.Cluster.View(ctx, fsm.Linearizable())
	if err != nil {
		return notFound
	}

	q.view = view
	return q.findDestination()
}
