package api

import (
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/contract"
	"bcm/internal/test/sesamsim/table"
)

// Config has what a Handler needs.
type Config struct {
	DB       *table.DB
	Accounts *access.Accounts
	Routes   []Route
	Advance  func(now time.Time) error // runs before each request with a known path
	Now      func() time.Time
	Zone     *time.Location // of dates in responses
	Log      hclog.Logger

	Lacks         func(method, path string) []Lack // nil: none
	Remote        bool                             // see [table.Tx.Remote]
	GeneralErrors bool                             // missing, duplicate and needed objects give the status 500
}

// Handler handles requests: it finds the route, authenticates the user, and carries out the call.
type Handler struct {
	Config
	router *router
}

// New returns a handler of the routes in c.
func New(c Config) *Handler { return &Handler{Config: c, router: newRouter(c.Routes)} }

// AllowedMethods returns the methods of a path for the header Allow, "" if there is no such
// endpoint.
func (h *Handler) AllowedMethods(escaped string) string { return h.router.allowedMethods(escaped) }

// Handle returns the response to a request and the name of its user.
func (h *Handler) Handle(r *http.Request) (a Reply, user string) {
	var lacks []Lack
	if h.Lacks != nil {
		lacks = h.Lacks(r.Method, r.URL.Path)
	}

	for _, l := range lacks {
		if err := l.refusal(r.URL.EscapedPath()); err != nil {
			return h.ErrorReply(err, r.URL.String()), ""
		}
	}

	out, user, err := h.dispatch(r, lacks)
	if err != nil {
		return h.ErrorReply(err, r.URL.String()), user
	}

	for _, l := range lacks {
		out = l.changeResponse(out)
	}

	return h.Reply(out), user
}

func (h *Handler) dispatch(r *http.Request, lacks []Lack) (out any, user string, err error) {
	if r.Method == http.MethodOptions && h.AllowedMethods(r.URL.EscapedPath()) != "" {
		return nil, "", nil // the Allow header is the answer; clients ask before they have credentials
	}

	rt, params, err := h.router.find(r.Method, r.URL.EscapedPath())
	if err != nil {
		return nil, "", err
	}
	if err := h.Advance(h.Now()); err != nil {
		return nil, "", err
	}

	c := &Call{
		handler: h,
		Request: r,
		Params:  params,
	}
	if p := r.Header.Get("X-Sesam-Dateformat"); len(p) <= 64 {
		c.dates = table.DatePattern(p)
	}

	if rt.Right != access.Public {
		if c.User, err = h.Accounts.Identify(r); err != nil {
			return nil, "", err
		}
		if !c.User.May(rt.Right) {
			return nil, c.User.Name, apierror.Forbidden("the user " + c.User.Name + " has no permission for this")
		}
	}

	if c.body, err = ReadBody(r); err != nil {
		return nil, c.User.Name, err
	}

	err = contract.CheckForm(r.Method, r.URL.EscapedPath(), c.body)
	if err != nil && h.Remote {
		return nil, c.User.Name, apierror.BadRequest("%v", err)
	}

	for _, l := range lacks {
		l.changeRequest(c)
	}

	out, err = rt.Handle(c)
	return out, c.User.Name, err
}

// Reply returns the response with the result of a call.
func (h *Handler) Reply(v any) Reply {
	if p, ok := v.(Raw); ok {
		return Reply{http.StatusOK, p.ContentType, []byte(p.Body), nil}
	}
	if list, _ := v.([]any); slices.ContainsFunc(list, isSeries) {
		return streamList(list)
	}

	b, err := JSON(v)
	if err != nil {
		return h.ErrorReply(err, "")
	}

	return Reply{http.StatusOK, "application/json", b, nil}
}

// ErrorReply returns the response with an error. It logs internal errors.
func (h *Handler) ErrorReply(err error, url string) Reply {
	e := apierror.From(err)
	if e.Status == http.StatusInternalServerError {
		h.Log.Error("a request failed", "url", url, "err", err)
	}

	b, err := JSON(e.Body(url))
	if err != nil {
		h.Log.Error("an error could not be written", "url", url, "err", err)
	}

	if h.GeneralErrors && e.HasAssumedStatus() {
		e.Status = http.StatusInternalServerError
	}

	return Reply{e.Status, "application/json", b, nil}
}
