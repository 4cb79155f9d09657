package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/usage"
)

// API is the generated client. Pass the results of its methods to [Read] or [Decode].
type API = *client.Raw

// Response is a response of the API whose body is still open.
type Response = *http.Response

// Editor changes a request before it is sent.
type Editor = client.RequestEditorFn

// Read returns the body of a response, and closes it.
func Read(res Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	data, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, fmt.Errorf("reading the response: %w", err)
	}

	return data, pendingApproval(res, data)
}

// Decode is like [Read], and decodes the body. --json prints the raw JSON, which also has the
// fields that this version doesn't know.
func Decode[T any](res Response, err error) (out T, raw []byte, _ error) {
	if raw, err = Read(res, err); err != nil {
		return out, nil, err
	}
	return out, raw, Unmarshal(raw, &out)
}

// Unmarshal decodes a JSON response.
func Unmarshal(data []byte, out any) error {
	if err := json.Unmarshal(data, out); err != nil {
		return fmt.Errorf("reading the response: %w", err)
	}
	return nil
}

// approvalHeader names the approval that a change is waiting for. The API sends it when it
// did not make the change.
const approvalHeader = "Bcm-Approval"

// pendingApproval returns an error if the response says that the change needs the approval of
// another user, and nil otherwise.
func pendingApproval(res Response, body []byte) error {
	id := res.Header.Get(approvalHeader)
	if id == "" || res.StatusCode != http.StatusAccepted {
		return nil
	}

	var approval client.Approval
	if err := Unmarshal(body, &approval); err != nil {
		return err
	}

	return usage.Unmetf("nothing has changed yet: %s. Another user must approve it: bcm approval grant %s",
		ApprovalReason(approval), id)
}

// Request is a method of [API] with its parameters and body, for a generic command to call. ref is
// the name or ID of the object, if the route has one.
type Request func(ctx context.Context, api API, ref string, edit ...Editor) (Response, error)

// The shapes of the methods of [API], with parameters of type P.
type (
	method[P any]    = func(API, context.Context, *P, ...Editor) (Response, error)
	refMethod[P any] = func(API, context.Context, string, *P, ...Editor) (Response, error)
)

// BodyMethod is a method of [API] that sends a body of type B about one object.
type BodyMethod[P, B any] = func(API, context.Context, string, *P, B, ...Editor) (Response, error)

// Query returns a request that names no object, such as Query(API.ListUsers, &filter).
func Query[P any](call method[P], params *P) Request {
	return func(ctx context.Context, api API, _ string, edit ...Editor) (Response, error) {
		return call(api, ctx, params, edit...)
	}
}

// ByRef returns a request about one object, such as ByRef(API.GetUser).
func ByRef[P any](call refMethod[P]) Request { return QueryByRef(call, nil) }

// QueryByRef is like [ByRef], with parameters.
func QueryByRef[P any](call refMethod[P], params *P) Request {
	return func(ctx context.Context, api API, ref string, edit ...Editor) (Response, error) {
		return call(api, ctx, ref, params, edit...)
	}
}

// SendByRef is like [ByRef], with a body.
func SendByRef[P, B any](call BodyMethod[P, B], body B) Request {
	return func(ctx context.Context, api API, ref string, edit ...Editor) (Response, error) {
		return call(api, ctx, ref, nil, body, edit...)
	}
}

// withQuery adds the parameters that all lists have. Generic code can't set them as fields,
// because each list has its own type of parameters.
func withQuery(query url.Values) Editor {
	return func(_ context.Context, req *http.Request) error {
		all := req.URL.Query()
		maps.Copy(all, query)
		req.URL.RawQuery = all.Encode()

		return nil
	}
}
