package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"unicode/utf8"

	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// MaxBody is the maximum size of a request body. The real server's limit isn't known.
const MaxBody = 8 << 20

// ReadBody reads the body of a request, which must be UTF-8.
func ReadBody(r *http.Request) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r.Body, MaxBody+1))
	if err != nil {
		return nil, apierror.BadRequest("the body could not be read")
	}
	if len(b) > MaxBody {
		return nil, apierror.BadRequest("the body is longer than %d bytes", MaxBody)
	}
	if !utf8.Valid(b) { // the JSON decoder would silently replace invalid bytes
		return nil, apierror.BadRequest("the body is not UTF-8")
	}

	return bytes.TrimSpace(bytes.TrimPrefix(b, []byte("\xef\xbb\xbf"))), nil
}

// parseJSON reads exactly one JSON value, regardless of the Content-Type.
func parseJSON(body []byte) (any, error) {
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, apierror.BadRequest("the body is not JSON: %v", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, apierror.BadRequest("the body is more than one JSON value")
	}

	return v, nil
}

// BodyObject reads an object. An empty body or null is an empty object. A list with one object
// stands for that object, because the real server maps a list to the parameters of a method.
func (c *Call) BodyObject() (map[string]any, error) {
	if len(c.body) == 0 {
		return map[string]any{}, nil
	}

	v, err := parseJSON(c.body)
	if err != nil {
		return nil, err
	}

	for {
		switch x := v.(type) {
		case nil:
			return map[string]any{}, nil
		case map[string]any:
			return x, nil
		case []any:
			if len(x) == 1 {
				v = x[0]
				continue
			}
		}

		return nil, apierror.BadRequest("the body must be an object, not %s", table.Abbreviate(v))
	}
}

// BodyList reads a list. A list nested in a list of one is unwrapped, and a single value is a
// list of one.
func (c *Call) BodyList() ([]any, error) {
	if len(c.body) == 0 {
		return nil, apierror.BadRequest("a body is required")
	}

	v, err := parseJSON(c.body)
	if err != nil {
		return nil, err
	}

	l, ok := v.([]any)
	if !ok {
		return []any{v}, nil
	}

	for len(l) == 1 {
		inner, ok := l[0].([]any)
		if !ok {
			break
		}
		l = inner
	}

	return l, nil
}

// BareKey reads a body that is just a key: 1, "name", or name without quotes, which isn't valid
// JSON. An object with that key is accepted, too. numeric means that the key is a number.
func (c *Call) BareKey(key string, numeric bool) (string, error) {
	raw := string(c.body)
	v, err := parseJSON(c.body)
	if err != nil {
		v = strings.Trim(raw, `"`)
	}

	for {
		l, ok := v.([]any)
		if !ok || len(l) != 1 {
			break
		}
		v = l[0]
	}

	m, ok := v.(map[string]any)
	if ok && m[key] != nil {
		v = m[key]
	}

	s, ok := v.(string)
	if ok && s != "" {
		return s, nil
	}

	n, isNumber := v.(json.Number)
	switch {
	case isNumber && numeric:
		return n.String(), nil
	case !numeric && raw != "":
		return raw, nil // a name may look like a number, true or null
	}

	return "", apierror.BadRequest("the body must be just the %s", key)
}
