package rest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"bcm/api/hiding"
	"bcm/fsm"
	"bcm/fsm/access"
)

// Call is a request and its response. A handler gets it after the middleware has authorised it.
type Call struct {
	*API
	Writer   http.ResponseWriter
	Request  *http.Request
	Route    Route
	Query    url.Values
	body     []byte
	User     *access.User // nil on routes without authentication
	Token    *access.Token
	Access   access.Access
	View     *fsm.View // the state that the handler reads
	minIndex uint64    // index of the state that authorised the user; reads must not use an older one

	response           response // the writer below all wrappers
	pathParams         []pathParam
	hasClientRequestID bool
	hides              *hiding.Filter // see [Call.Filter]
	opened             *openRequest   // nil if the call is not watched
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
func (c *Call) PathParam(name string) string {
	for _, p := range c.pathParams {
		if p.name == name {
			return p.value
		}
	}

	return ""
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

// requestID returns the id that the client sent, or else the one that the manager made.
func (c *Call) requestID() string { return c.Request.Header.Get(RequestHeader) }

// maxWait bounds how long a read may wait for something newer.
const maxWait = 5 * time.Minute

// loadView gets the view for the call, and sets the headers that report its index and age.
func (c *Call) loadView() error {
	freshness, index, wait, err := c.freshness()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(c.Context(), CallTimeout)
	defer cancel()

	if c.View, err = c.Cluster.View(ctx, freshness); err != nil {
		return err
	}
	if err := c.admit(); err != nil {
		return err
	}

	if wait > 0 {
		if err := c.await(index, wait); err != nil {
			return err
		}
		if err := c.admit(); err != nil {
			return err
		}
	}

	status := c.Cluster.Leadership()
	h := c.Writer.Header()
	h.Set(LeaderHeader, status.LeaderName)
	h.Set(contactHeader, status.LastContact.Round(time.Millisecond).String())
	c.setIndexHeader()

	return nil
}

func (c *Call) setIndexHeader() {
	c.SetHeader(IndexHeader, strconv.FormatUint(c.View.Index, 10))
}

// freshness reads ?index, ?wait and ?consistent.
func (c *Call) freshness() (f fsm.Freshness, index uint64, wait time.Duration, err error) {
	if s := c.Query.Get("index"); s != "" {
		if index, err = strconv.ParseUint(s, 10, 64); err != nil {
			return f, 0, 0, Invalid("index", "%q is not a number", s)
		}
	}

	if s := c.Query.Get("wait"); s != "" {
		wait, err = time.ParseDuration(s)
		if err != nil || wait < 0 || wait > maxWait {
			return f, 0, 0, Invalid("wait", "%q is not a duration up to %v, such as 30s", s, maxWait)
		}
		if !c.Query.Has("index") {
			return f, 0, 0, Invalid("wait", "requires the parameter index: the request waits for a later index")
		}
	}

	consistent, err := c.BoolParam("consistent")
	if consistent {
		return fsm.Linearizable(), index, wait, err
	}

	return fsm.AtLeast(c.minIndex), index, wait, err
}

// await waits until the view is newer than index, or until the time is over.
func (c *Call) await(index uint64, wait time.Duration) error {
	end := time.NewTimer(wait)
	defer end.Stop()
	for c.View.Index <= index {
		select {
		case <-c.View.Stale():
		case <-end.C:
			return nil
		case <-c.Context().Done():
			return c.Context().Err()
		}

		view, err := c.Cluster.View(c.Context(), fsm.Local())
		if err != nil {
			return err
		}

		c.View = view
	}

	return nil
}

// redirected handles ?redirect: a follower answers with the leader's address instead of forwarding
// a change. It returns true if it has answered.
func (c *Call) redirected() bool {
	wished, err := c.BoolParam("redirect")
	status := c.Cluster.Leadership()
	if err == nil && (!wished || status.IsLeader) {
		return false
	}
	if err == nil {
		err = redirect(c.Writer, c.Request, status)
	}
	if err != nil {
		c.refuse(err)
	}

	return true
}

// Apply makes a change as the user, with the request's id, and updates the view to show it. If the
// change needs the approval of a second user, apply returns an error that says so.
func (c *Call) Apply(cmd fsm.Command) (fsm.Result, error) {
	if err := c.Filter().CheckChange(cmd); err != nil {
		return fsm.Result{}, err
	}

	ctx := c.Context()
	if c.HasClientRequestID() {
		ctx = fsm.WithRequest(ctx, c.requestID(), c.fingerprint())
	}

	result, err := c.ApplyBy(ctx, "user:"+c.User.Name, cmd)
	if fsm.CodeOf(err) == fsm.ApprovalRequired {
		return result, c.askApproval(cmd)
	}

	return result, err
}

// ApplyAs makes a change as a part of the system, for a client that is not logged in. It ignores
// the request's id: two such clients could choose the same one.
func (c *Call) ApplyAs(system string, cmd fsm.Command) (fsm.Result, error) {
	return c.ApplyBy(c.Context(), "system:"+system, cmd)
}

func (c *Call) ApplyBy(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()

	begin := time.Now()
	result, err := c.Cluster.Apply(ctx, by, cmd)
	c.Metrics.Applied(cmd, err, time.Since(begin))

	if err != nil {
		return result, err
	}
	if c.View, err = c.Cluster.View(ctx, fsm.AtLeast(result.Index)); err != nil {
		return result, err
	}

	c.setIndexHeader()
	return result, nil
}

// LatestView returns the newest state of the cluster. Authentication decisions need it.
func (c *Call) LatestView(within time.Duration) (*fsm.View, error) {
	ctx, cancel := context.WithTimeout(c.Context(), within)
	defer cancel()
	return c.Cluster.View(ctx, fsm.Linearizable())
}

// HasClientRequestID reports whether the client chose the request id, and so may retry with it.
func (c *Call) HasClientRequestID() bool { return c.hasClientRequestID }

// fingerprint returns a hash of the request without its secrets.
func (c *Call) fingerprint() []byte {
	r := c.Request
	query := url.Values{}
	for name, values := range c.Query {
		if name != "redirect" {
			query[name] = values
		}
	}

	text := strings.Join(
		[]string{r.Method, r.URL.Path, query.Encode(), r.Header.Get("If-Match"), withoutSecrets(c.body)}, "\x00")
	sum := sha256.Sum256([]byte(text))

	return sum[:16]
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
func Find[T any](t fsm.Table[T], noun, ref string) (*T, error) {
	row, ok := t.Find(ref)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "no %s %q", noun, ref)
	}
	return row, nil
}

// ChangeTarget returns the id and the expected index of the object that a request changes. A
// retried request may name an object that its first attempt has removed; then target returns the
// name, and the cluster returns the remembered result.
func ChangeTarget[T any](c *Call, t fsm.Table[T], noun string, id func(*T) string) (string, uint64, error) {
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
func ApplyAndGet[T any](c *Call, cmd fsm.Command, noun string, table func(v *fsm.View) fsm.Table[T]) (*T, error) {
	result, err := c.Apply(cmd)
	if err != nil {
		return nil, err
	}
	return ChangedObject(table(c.View), noun, result.ID)
}

// ChangedObject returns an object after it was changed.
func ChangedObject[T any](t fsm.Table[T], noun, id string) (*T, error) {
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

// withoutSecrets returns a JSON body in a normalised form, with empty values for secrets. It
// returns an empty string for invalid JSON, which the API refuses anyway.
func withoutSecrets(body []byte) string {
	if len(body) == 0 {
		return ""
	}

	var v any
	if json.Unmarshal(body, &v) != nil {
		return ""
	}

	removeSecrets(v)
	out, err := json.Marshal(v) // sorts the keys
	if err != nil {
		return ""
	}

	return string(out)
}

func removeSecrets(v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			if isSecretField(name) {
				v[name] = ""
				continue
			}
			removeSecrets(inner)
		}
	case []any:
		for _, inner := range v {
			removeSecrets(inner)
		}
	}
}

// isSecretField reports whether a field with that name contains a secret.
func isSecretField(name string) bool {
	name = strings.ToLower(name)
	for _, word := range []string{"password", "secret", "token", "key"} {
		if strings.Contains(name, word) {
			return true
		}
	}

	return false
}
