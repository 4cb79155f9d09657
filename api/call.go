package api

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"bcm/api/hiding"
	"bcm/fsm"
	"bcm/fsm/access"
)

// call is a request that the middleware has authorised.
type call struct {
	*API
	gin    *gin.Context
	route  route
	query  url.Values
	body   []byte
	user   *access.User // nil on routes without authentication
	token  *access.Token
	access access.Access
	view   *fsm.View // the state that the handler reads
	floor  uint64    // index of the state that authorised the user; reads must not use an older one

	hides  *hiding.Filter // see [call.filter]
	opened *openRequest   // nil if the call is not watched
}

type callKey struct{}

func withCall(ctx context.Context, c *call) context.Context {
	return context.WithValue(ctx, callKey{}, c)
}

// callOf returns the call of a request. Every handler of a route has one.
func callOf(ctx context.Context) *call {
	c, _ := ctx.Value(callKey{}).(*call)
	return c
}

func (c *call) ctx() context.Context { return c.gin.Request.Context() }

// param returns a part of the path by its name.
func (c *call) param(name string) string { return c.gin.Param(name) }

// requestID returns the id that the client sent, or else the one that the manager made.
func (c *call) requestID() string { return c.gin.GetHeader(requestHeader) }

// maxWait bounds how long a read may wait for something newer.
const maxWait = 5 * time.Minute

// look gets the view for the call, and sets the headers that report its index and age.
func (c *call) look() error {
	freshness, index, wait, err := c.freshness()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.ctx(), callTimeout)
	defer cancel()
	if c.view, err = c.Cluster.View(ctx, freshness); err != nil {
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
	h := c.gin.Writer.Header()
	h.Set(leaderHeader, status.LeaderName)
	h.Set(contactHeader, status.LastContact.Round(time.Millisecond).String())
	c.tellIndex()
	return nil
}

func (c *call) tellIndex() {
	c.gin.Header(indexHeader, strconv.FormatUint(c.view.Index, 10))
}

// freshness reads ?index, ?wait and ?consistent.
func (c *call) freshness() (f fsm.Freshness, index uint64, wait time.Duration, err error) {
	if s := c.query.Get("index"); s != "" {
		if index, err = strconv.ParseUint(s, 10, 64); err != nil {
			return f, 0, 0, invalid("index", "%q is not a number", s)
		}
	}
	if s := c.query.Get("wait"); s != "" {
		if wait, err = time.ParseDuration(s); err != nil || wait < 0 || wait > maxWait {
			return f, 0, 0, invalid("wait", "%q is not a duration up to %v, such as 30s", s, maxWait)
		}
		if !c.query.Has("index") {
			return f, 0, 0, invalid("wait", "requires the parameter index: the request waits for a later index")
		}
	}
	consistent, err := c.yes("consistent")
	if consistent {
		return fsm.Linearizable(), index, wait, err
	}
	return fsm.AtLeast(c.floor), index, wait, err
}

// await waits until the view is newer than index, or until the time is over.
func (c *call) await(index uint64, wait time.Duration) error {
	end := time.NewTimer(wait)
	defer end.Stop()
	for c.view.Index <= index {
		select {
		case <-c.view.Stale():
		case <-end.C:
			return nil
		case <-c.ctx().Done():
			return c.ctx().Err()
		}
		view, err := c.Cluster.View(c.ctx(), fsm.Local())
		if err != nil {
			return err
		}
		c.view = view
	}
	return nil
}

// redirected handles ?redirect: a follower answers with the leader's address instead of forwarding a
// change. It returns true if it has answered.
func (c *call) redirected() bool {
	wished, err := c.yes("redirect")
	status := c.Cluster.Leadership()
	if err == nil && (!wished || status.IsLeader) {
		return false
	}
	if err == nil {
		err = redirect(c.gin.Writer, c.gin.Request, status)
	}
	if err != nil {
		c.refuse(c.gin, err)
	}
	c.gin.Abort()
	return true
}

// apply makes a change as the user, with the request's id, and updates the view to show it. If the
// change needs the approval of a second user, apply returns an error that says so.
func (c *call) apply(cmd fsm.Command) (fsm.Result, error) {
	if err := c.filter().CheckChange(cmd); err != nil {
		return fsm.Result{}, err
	}

	ctx := c.ctx()
	if c.chosen() {
		ctx = fsm.WithRequest(ctx, c.requestID(), c.fingerprint())
	}
	result, err := c.applyBy(ctx, "user:"+c.user.Name, cmd)
	if fsm.CodeOf(err) == fsm.ApprovalRequired {
		return result, c.askApproval(cmd)
	}
	return result, err
}

// applyAs makes a change as a part of the system, for a client that is not logged in. It ignores the
// request's id: two such clients could choose the same one.
func (c *call) applyAs(system string, cmd fsm.Command) (fsm.Result, error) {
	return c.applyBy(c.ctx(), "system:"+system, cmd)
}

func (c *call) applyBy(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	begin := time.Now()
	result, err := c.Cluster.Apply(ctx, by, cmd)
	c.metrics.Applied(cmd, err, time.Since(begin))
	if err != nil {
		return result, err
	}
	if c.view, err = c.Cluster.View(ctx, fsm.AtLeast(result.Index)); err != nil {
		return result, err
	}
	c.tellIndex()
	return result, nil
}

// settled returns the newest state of the cluster. Authentication decisions need it.
func (c *call) settled(within time.Duration) (*fsm.View, error) {
	ctx, cancel := context.WithTimeout(c.ctx(), within)
	defer cancel()
	return c.Cluster.View(ctx, fsm.Linearizable())
}

// chosen reports whether the client chose the request id, and so may retry with it.
func (c *call) chosen() bool { return c.gin.GetBool(chosenKey) }

// fingerprint returns a hash of the request without its secrets.
func (c *call) fingerprint() []byte {
	r := c.gin.Request
	query := url.Values{}
	for name, values := range c.query {
		if name != "redirect" {
			query[name] = values
		}
	}
	text := strings.Join([]string{r.Method, r.URL.Path, query.Encode(), r.Header.Get("If-Match"), blanked(c.body)}, "\x00")
	sum := sha256.Sum256([]byte(text))
	return sum[:16]
}

// ifMatch returns the index that the object must still have according to If-Match, or 0 for any.
func (c *call) ifMatch() (uint64, error) {
	tag := strings.TrimSpace(c.gin.GetHeader("If-Match"))
	if tag == "" || tag == "*" {
		return 0, nil
	}
	index, err := strconv.ParseUint(strings.Trim(strings.TrimPrefix(tag, "W/"), `"`), 10, 64)
	if err != nil || index == 0 {
		return 0, fsm.Errorf(fsm.Precondition, "If-Match: %s is not a valid ETag of this object; read the object again", tag)
	}
	return index, nil
}

// find returns the row with an id or a name.
func find[T any](t fsm.Table[T], noun, ref string) (*T, error) {
	row, ok := t.Find(ref)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "no %s %q", noun, ref)
	}
	return row, nil
}

// target returns the id and the expected index of the object that a request changes. A retried request
// may name an object that its first attempt has removed; then target returns the name, and the cluster
// returns the remembered result.
func target[T any](c *call, t fsm.Table[T], noun string, id func(*T) string) (string, uint64, error) {
	ref := c.param(noun)
	index, err := c.ifMatch()
	if err != nil {
		return "", 0, err
	}
	row, err := find(t, noun, ref)
	if err != nil {
		if c.chosen() {
			return ref, index, nil
		}
		return "", 0, err
	}
	return id(row), index, nil
}

// applied makes a change and returns the object after it.
func applied[T any](c *call, cmd fsm.Command, noun string, table func(v *fsm.View) fsm.Table[T]) (*T, error) {
	result, err := c.apply(cmd)
	if err != nil {
		return nil, err
	}
	return made(table(c.view), noun, result.ID)
}

// made returns an object after it was changed.
func made[T any](t fsm.Table[T], noun, id string) (*T, error) {
	row, ok := t.Get(id)
	if !ok {
		return nil, fsm.Errorf(fsm.NotFound, "%s %s was changed by this request, but has been deleted since", noun, id)
	}
	return row, nil
}

// yes returns the value of a boolean query parameter. Without a value, the parameter is true.
func (c *call) yes(name string) (bool, error) {
	if !c.query.Has(name) {
		return false, nil
	}
	switch value := c.query.Get(name); value {
	case "", "true", "1":
		return true, nil
	case "false", "0":
		return false, nil
	default:
		return false, invalid(name, "%q is neither true nor false", value)
	}
}

// blanked returns a JSON body in a normalised form, with empty values for secrets. It returns
// an empty string for invalid JSON, which the API refuses anyway.
func blanked(body []byte) string {
	if len(body) == 0 {
		return ""
	}
	var v any
	if json.Unmarshal(body, &v) != nil {
		return ""
	}
	blank(v)
	out, err := json.Marshal(v) // sorts the keys
	if err != nil {
		return ""
	}
	return string(out)
}

func blank(v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			if secret(name) {
				v[name] = ""
				continue
			}
			blank(inner)
		}
	case []any:
		for _, inner := range v {
			blank(inner)
		}
	}
}

// secret reports whether a field with that name contains a secret.
func secret(name string) bool {
	name = strings.ToLower(name)
	for _, word := range []string{"password", "secret", "token", "key"} {
		if strings.Contains(name, word) {
			return true
		}
	}
	return false
}
