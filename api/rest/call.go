package rest

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"bcm/api/hiding"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// Call is a request and its response. A handler gets it after the middleware has authorised it.
type Call struct {
	*API
	Writer   http.ResponseWriter
	Request  *http.Request
	Route    Route
	Query    url.Values
	body     []byte
	User     *fsm.User // nil on routes without authentication
	Token    *fsm.Token
	Access   fsm.AccessRights
	View     *fsm.View // the state that the handler reads
	minIndex uint64    // index of the state that authorised the user; reads must not use an older one

	gin                *gin.Context // has the writer below all wrappers; gin reuses it after the request
	hasClientRequestID bool
	sentChange         bool   // a change went to the leader
	isOld              bool   // no leader was found, so the state may be old
	revokedAt          uint64 // index of the last change that may have taken access away
	attempt            int    // how often the change was merged anew; see [Call.MergesWith]
	merges             bool   // see [Call.MergesWith]
	namesBackupByTask  bool
	filter             *hiding.Filter  // see [Call.Filter]
	watch              *watchedRequest // nil if the call is not watched
	isStep             bool            // see [Call.Invoke]
	rehearsal          *machine.FSM    // see [Call.Rehearsal]
}

type callKey struct{}

func withCall(ctx context.Context, c *Call) context.Context {
	return context.WithValue(ctx, callKey{}, c)
}

// CallOf returns the call of a request. Every handler of a route has one.
func CallOf(ctx context.Context) *Call {
	c, _ := ctx.Value(callKey{}).(*Call)
	return c
}

// Context returns the context of the request. It also ends when the user loses the right to it.
func (c *Call) Context() context.Context { return c.Request.Context() }

// PathParam returns a parameter of the path by its name, or "" if the route has no such parameter.
func (c *Call) PathParam(name string) string { return c.gin.Param(name) }

// SetHeader sets a header of the response.
func (c *Call) SetHeader(name, value string) { c.Writer.Header().Set(name, value) }

// SendText answers with a status and plain text.
func (c *Call) SendText(status int, text string) {
	c.SetHeader("Content-Type", "text/plain; charset=utf-8")
	c.Writer.WriteHeader(status)
	_, _ = io.WriteString(c.Writer, text) // it fails only if the client has disconnected
}

// ClientIP returns the client's IP address, or "" if it is unknown. For a request from a trusted
// reverse proxy, [Config.Proxies] has already put the client's address into the request.
func (c *Call) ClientIP() string {
	host, _, err := net.SplitHostPort(strings.TrimSpace(c.Request.RemoteAddr))
	ip := net.ParseIP(host)
	if err != nil || ip == nil {
		return ""
	}

	return ip.String()
}

// Apply makes a change as the user, with the request's id, and updates the view to show it. If the
// change needs the approval of a second user, Apply returns an error that says so.
func (c *Call) Apply(cmd fsm.Command) (fsm.Result, error) {
	if err := c.Filter().CheckChange(cmd); err != nil {
		return fsm.Result{}, err
	}
	if err := c.checkDeletions(cmd); err != nil {
		return fsm.Result{}, err
	}

	ctx := c.Context()
	if c.HasClientRequestID() {
		sum, err := c.fingerprint()
		if err != nil {
			return fsm.Result{}, err
		}

		ctx = fsm.WithRequest(ctx, c.attemptID(), sum)
	}

	result, err := c.ApplyBy(ctx, "user:"+c.User.Name, cmd)
	if fsm.CodeOf(err) == fsm.ApprovalRequired {
		return result, c.askApproval(cmd)
	}

	return result, err
}

// ApplyAsSystem makes a change as a part of the system, for a client that is not logged in. It
// ignores the request's id: two such clients could choose the same one.
func (c *Call) ApplyAsSystem(system string, cmd fsm.Command) (fsm.Result, error) {
	return c.ApplyBy(c.Context(), "system:"+system, cmd)
}

// ApplyBy makes a change for an actor, such as user:ada, and updates the view to show it. Unlike
// [Call.Apply], it does not check access lists or ask for an approval.
func (c *Call) ApplyBy(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	if c.Token.IsLimited() && by == "user:"+c.User.Name {
		ctx = context.WithValue(ctx, fsm.TokenKey{}, c.Token.ID)
	}
	if c.rehearsal != nil {
		return c.rehearse(ctx, by, cmd)
	}
	if c.View != nil {
		ctx = context.WithValue(ctx, fsm.CallerKey{}, c.Caller(c.View))
	}

	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()

	c.sentChange = true
	begin := time.Now()
	result, err := c.Cluster.Apply(ctx, by, cmd)
	c.Metrics.Applied(cmd, err, time.Since(begin))

	if err != nil {
		return result, err
	}
	if c.View, err = c.Cluster.View(ctx, fsm.AtLeast(result.Index)); err != nil {
		return result, err
	}

	if command.TakesAccess(cmd) {
		c.revokedAt = result.Index
	}
	if c.isOld && c.Route.Method != http.MethodGet { // the leader is back, and has answered
		c.isOld = false
		c.setLeaderHeaders()
	}

	c.setIndexHeader()
	return result, nil
}

// AwaitChange updates the view when the state has changed.
func (c *Call) AwaitChange(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.View.Stale():
	}

	v, err := c.Cluster.View(ctx, fsm.AtLeast(c.View.Index))
	if err == nil {
		c.View = v
		c.setIndexHeader()
	}

	return err
}

// IfMatch returns the index that the object must still have according to If-Match, or 0 for any.
func (c *Call) IfMatch() (uint64, error) {
	tag := strings.TrimSpace(c.Request.Header.Get("If-Match"))
	if tag == "" || tag == "*" {
		return 0, nil
	}

	index, err := strconv.ParseUint(strings.Trim(strings.TrimPrefix(tag, "W/"), `"`), 10, 64)
	if err != nil || index == 0 {
		return 0, fsm.Errorf(fsm.Precondition, "If-Match: %s is not a valid ETag of this object; read the object again",
			tag)
	}

	return index, nil
}

// Find returns the row with an id or a name.
func Find[T any](t table.Table[T], noun, ref string) (*T, error) {
	row, ok := t.Find(ref)
	if !ok {
		return nil, fsm.MissingObject(noun, ref)
	}
	return row, nil
}

// ChangeTarget returns the id and the expected index of the object that a request changes. A
// retried request may name an object that its first attempt has removed; then ChangeTarget returns
// the name, and the cluster returns the remembered result.
func ChangeTarget[T any](c *Call, t table.Table[T], noun string, id func(*T) string) (string, uint64, error) {
	ref := c.PathParam(noun)
	index, err := c.IfMatch()
	if err != nil {
		return "", 0, err
	}

	row, err := Find(t, noun, ref)
	if err != nil {
		if c.HasClientRequestID() {
			return ref, index, nil
		}
		return "", 0, err
	}

	return id(row), index, nil
}

// ApplyAndGet makes a change and returns the object after it.
func ApplyAndGet[T any](c *Call, cmd fsm.Command, noun string, table func(v *fsm.View) table.Table[T]) (*T, error) {
	result, err := c.Apply(cmd)
	if err != nil {
		return nil, err
	}
	return ChangedObject(table(c.View), noun, result.ID)
}

// ChangedObject returns an object after it was changed.
func ChangedObject[T any](t table.Table[T], noun, id string) (*T, error) {
	row, ok := t.Get(id)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "%s %s was changed by this request, but has been deleted since", noun, id)
	}
	return row, nil
}

// BoolParam returns the value of a boolean query parameter. Without a value, the parameter is true.
func (c *Call) BoolParam(name string) (bool, error) {
	if !c.Query.Has(name) {
		return false, nil
	}

	switch value := c.Query.Get(name); value {
	case "", "true", "1":
		return true, nil
	case "false", "0":
		return false, nil
	default:
		return false, Invalid(name, "%q is neither true nor false", value)
	}
}
