package client

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

// searchPause spares a client that makes many requests in a disaster the wait for lost managers.
const searchPause = 10 * time.Second

// sender sends requests to any manager that answers.
type sender struct {
	managers   []*url.URL
	token      string
	http       *http.Client
	preferred  atomic.Uint32             // index of the manager that answered last
	searchedAt atomic.Pointer[time.Time] // when no other manager had a leader either
}

// Do tries the managers one after the other until one answers. It takes the answer of a manager without a leader only
// if no other has one. All attempts of a change have the same request id, so that a change that may have arrived can
// safely be sent again.
func (r *sender) Do(req *http.Request) (*http.Response, error) {
	if r.token != "" && req.Header.Get("Authorization") == "" {
		req.Header.Set("Authorization", "Bearer "+r.token)
	}
	if req.Method != http.MethodGet && req.Header.Get(requestHeader) == "" {
		req.Header.Set(requestHeader, strings.ToLower(rand.Text()))
	}

	resp, err := r.tryEach(req, false)
	hasTriedAll := err != nil && shouldFailOver(err)
	mayBeCutOff := IsOld(HeaderOf(resp, err)) && !hasTriedAll
	if !mayBeCutOff || !isRepeatable(req) || !r.preferOneWithLeader(req.Context()) {
		return resp, err
	}

	if resp != nil {
		resp.Body.Close()
	}

	return r.tryEach(req, true)
}

// HeaderOf returns the header of a response or of a [Refusal], and nil after any other error.
func HeaderOf(resp *http.Response, err error) http.Header {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal.Header
	}
	if resp != nil {
		return resp.Header
	}

	return nil
}

// IsOld reports whether an answer comes from a manager without a leader, whose state may be old.
func IsOld(h http.Header) bool {
	leader := h.Values("Bcm-Leader")
	return len(leader) > 0 && leader[0] == ""
}

func isRepeatable(req *http.Request) bool { return req.Body == nil || req.GetBody != nil }

// tryEach begins with the preferred manager. again says that the body of the request was read before.
func (r *sender) tryEach(req *http.Request, again bool) (*http.Response, error) {
	var errs []error
	first := r.preferred.Load()
	for i := range r.managers {
		at := (int(first) + i) % len(r.managers)
		try, err := r.requestFor(req, at, again || i > 0)
		if err != nil {
			return nil, errors.Join(append(errs, err)...)
		}

		resp, err := r.http.Do(try)
		if err == nil {
			err = refusalOf(resp)
		}

		if err == nil {
			r.preferred.Store(uint32(at))
			return resp, nil
		}
		if req.Context().Err() != nil || !shouldFailOver(err) || !isRepeatable(req) {
			return nil, err
		}

		errs = append(errs, err)
	}

	if len(errs) == 1 {
		return nil, errs[0]
	}

	return nil, errors.Join(errs...)
}

// preferOneWithLeader asks all managers at once, and reports whether one of them has a leader.
func (r *sender) preferOneWithLeader(ctx context.Context) bool {
	last := r.searchedAt.Load()
	hasJustSearched := last != nil && time.Since(*last) < searchPause
	if len(r.managers) == 1 || hasJustSearched {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	found := make(chan bool, len(r.managers))
	for at := range r.managers {
		go func() { found <- r.preferIfLed(ctx, at) }()
	}

	for range r.managers {
		if <-found {
			return true
		}
	}

	r.searchedAt.Store(new(time.Now()))
	return false
}

// preferIfLed prefers a manager if it has a leader, and reports that.
func (r *sender) preferIfLed(ctx context.Context, at int) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.managers[at].String()+"/livez", nil)
	if err != nil {
		return false
	}

	resp, err := r.http.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()

	if resp.Header.Get("Bcm-Leader") == "" {
		return false
	}

	r.preferred.Store(uint32(at))
	return true
}

// requestFor returns a copy of the request for one manager.
func (r *sender) requestFor(req *http.Request, at int, again bool) (*http.Request, error) {
	try := req.Clone(req.Context())
	try.URL.Scheme = r.managers[at].Scheme
	try.URL.Host = r.managers[at].Host
	try.URL.Path = r.managers[at].Path + req.URL.Path
	try.URL.RawPath = r.managers[at].EscapedPath() + req.URL.EscapedPath()
	try.Host = ""

	if again && req.GetBody != nil {
		body, err := req.GetBody()
		if err != nil {
			return nil, err
		}
		try.Body = body
	}

	return try, nil
}

// shouldFailOver reports whether another manager should be tried, because this one could not be
// reached or could not decide.
func shouldFailOver(err error) bool {
	if r, ok := errors.AsType[*Refusal](err); ok {
		return r.Err.Code.NotDone()
	}
	return true
}
