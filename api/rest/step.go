package rest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"
	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// A request that changes many objects consists of steps. Each step runs the handler of the single change, so
// it needs the same rights and approvals, and has the same row in the audit trail.

// Step is a request that a handler makes in the name of its user.
type Step struct {
	Operation string            // the id of the route
	Path      map[string]string // the parameters of its path
	Query     url.Values
	Body      any
	IfIndex   uint64 // refuses the step unless its object still has this index; 0 accepts any
}

// stepHandler runs the handler of a route with a JSON body.
type stepHandler struct {
	route Route
	run   func(c *Call, body any) (any, error)
}

func addStepHandler[I any](a *API, r Route, h func(c *Call, in *I) (any, error)) {
	a.steps[r.ID] = stepHandler{r, func(c *Call, body any) (any, error) {
		var in I
		if err := decodeBody(body, &in); err != nil {
			return nil, err
		}
		return h(c, &in)
	}}
}

// goTypeNames matches the embedded types in the path of a field.
var goTypeNames = regexp.MustCompile(`\b[A-Z]\w*\.`)

// decodeBody fills an input type of huma, such as [Body].
func decodeBody(body, to any) error {
	if body == nil {
		return nil
	}

	data, err := json.Marshal(Body[any]{body})
	if err != nil {
		return Invalid("body", "%v", err)
	}

	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()

	err = decoder.Decode(to)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		field := goTypeNames.ReplaceAllString(wrong.Field, "")
		if reflect.Zero(wrong.Type).CanInt() {
			return Invalid(field, "must be a whole number in its range, without quotes")
		}

		return Invalid(field, "can't be a %s", wrong.Value)
	}
	if err != nil {
		return fsm.Errorf(fsm.Invalid, "%s", strings.TrimPrefix(err.Error(), "json: "))
	}

	return nil
}

// Invoke makes a step, and decodes its answer into out unless that is nil. See [PendingApproval] for a change
// that has to wait.
func (c *Call) Invoke(s Step, out any) error {
	h := c.steps[s.Operation]
	if err := cmp.Or(c.CheckCaller(), c.Access.Need(h.route.Right, "")); err != nil {
		return err
	}

	step := *c
	step.Route, step.Query = h.route, s.Query
	step.User = c.User.ActingFor(h.route.Right)
	step.Access = c.View.Access(step.User)
	step.isStep, step.hasClientRequestID = true, false
	step.Request, step.Writer = c.Request.Clone(c.Context()), discardingWriter{c.Writer}
	step.Request.Header.Del("If-Match")
	if s.IfIndex != 0 {
		step.Request.Header.Set("If-Match", strconv.FormatUint(s.IfIndex, 10))
	}

	step.gin = &gin.Context{}
	for name, value := range s.Path {
		step.gin.AddParam(name, value)
	}

	if err := step.checkPathVisible(); err != nil {
		return err
	}

	answer, err := h.run(&step, s.Body)
	c.View = step.View
	c.sentChange = c.sentChange || step.sentChange
	c.revokedAt = step.revokedAt
	if err != nil || out == nil {
		return err
	}

	data, err := json.Marshal(answer)
	return cmp.Or(err, json.Unmarshal(data, out))
}

// CheckCaller returns an error once the client has gone, so that long work ends.
func (c *Call) CheckCaller() error {
	if c.Context().Err() != nil {
		return fsm.Errorf(fsm.Unavailable, "the request was cancelled")
	}
	return nil
}

// IsStep reports whether the call is a [Step] of another request.
func (c *Call) IsStep() bool { return c.isStep }

// RequestOfSteps returns the id that all steps of a request share, "" if the call is no step.
func (c *Call) RequestOfSteps() string {
	if !c.isStep {
		return ""
	}

	return c.requestID()
}

// discardingWriter ignores the headers that a step sets.
type discardingWriter struct{ http.ResponseWriter }

func (discardingWriter) Header() http.Header { return http.Header{} }

// PendingApproval returns the approval for which the change of a step waits, nil after any other error.
func PendingApproval(err error) *Approval {
	if pending, ok := errors.AsType[*pendingApproval](err); ok {
		return &pending.Approval
	}
	return nil
}

// Rehearsal returns a call that makes its changes in a copy of the state, which nobody else sees.
func (c *Call) Rehearsal() *Call {
	trial := *c
	trial.hasClientRequestID = false // a second command would count as a repetition of the first
	trial.rehearsal = machine.New(hclog.NewNullLogger())
	trial.rehearsal.State = c.View.Fork()
	trial.View = trial.rehearsal.Now()

	return &trial
}

// rehearse does with a command what the leader would do.
func (c *Call) rehearse(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	if err := cmp.Or(machine.CheckVersion(c.View, cmd), machine.CheckLookalikeName(c.View, cmd)); err != nil {
		return fsm.Result{}, err
	}

	e, err := machine.NewEntry(ctx, by, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	e.At = table.At(c.Now())
	outcomes, err := c.rehearsal.Replay(c.View.Index+1, e)
	if err != nil {
		return fsm.Result{}, err
	}

	c.View = c.rehearsal.Now()
	return outcomes.At(0)
}
