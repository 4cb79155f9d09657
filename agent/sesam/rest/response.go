package rest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// MaxResponseSize is the maximum size of a response, or of each object in a list.
const MaxResponseSize = 64 << 20

// responseReader is a function that reads a response.
type responseReader = func(resp *http.Response) (Value, error)

// readResponse reads a response into memory.
func readResponse(resp *http.Response) (Value, error) {
	data, err := io.ReadAll(io.LimitReader(resp.Body, MaxResponseSize+1))
	if err != nil {
		return Value{}, cutOffError(err)
	}
	if len(data) > MaxResponseSize {
		return Value{}, errTooLarge
	}

	return parseResponse(resp, data)
}

var errTooLarge = fmt.Errorf("%w: the response is larger than %d MiB", ErrProtocol, MaxResponseSize>>20)

func cutOffError(err error) error {
	return fmt.Errorf("%w: its response was cut off: %w", ErrUnreachable, err)
}

// ForEach reads a list, optionally with a filter, and calls visit for one object at a time, because
// a server's results of many years may not fit into memory. If it returns an error, visit may
// have been called for some objects.
func (c *Client) ForEach(ctx context.Context, path string, filter any, visit func(Object)) error {
	_, err := c.call(ctx, path, filter, func(resp *http.Response) (Value, error) {
		if resp.StatusCode >= http.StatusMultipleChoices {
			return readResponse(resp)
		}
		return Value{}, readList(resp.Body, MeterOf(ctx), visit)
	})

	return err
}

// readList reads a list. Servers may send null for an empty one.
func readList(from io.Reader, meter *Meter, visit func(Object)) error {
	in := &io.LimitedReader{R: from, N: MaxResponseSize}
	list := json.NewDecoder(in)
	switch begin, err := list.Token(); {
	case err != nil:
		return listError(in, err)
	case begin == nil:
		return nil
	case begin != json.Delim('['):
		return fmt.Errorf("%w: the response is not a list", ErrProtocol)
	}

	for list.More() {
		var one any
		if err := list.Decode(&one); err != nil {
			return listError(in, err)
		}

		meter.Rows++
		if o, ok := one.(map[string]any); ok {
			if meter.OnRow != nil {
				meter.OnRow(o)
			}
			visit(o)
		} else {
			meter.Skipped++
		}

		in.N = MaxResponseSize
	}

	if _, err := list.Token(); err != nil {
		return listError(in, err)
	}

	return nil
}

// listError explains why a list couldn't be read to its end.
func listError(in *io.LimitedReader, err error) error {
	_, malformed := errors.AsType[*json.SyntaxError](err)
	switch {
	case in.N <= 0:
		return errTooLarge
	case malformed, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: the response is not a complete list: %w", ErrProtocol, err)
	}

	return cutOffError(err)
}

// parseResponse converts the status and body of a response to a value or an error.
func parseResponse(resp *http.Response, data []byte) (Value, error) {
	var v Value
	err := json.Unmarshal(data, &v.Data)
	switch {
	case resp.StatusCode >= 300 && resp.StatusCode < 400:
		return v, fmt.Errorf("%w: it redirects (status %d to %q), and redirects are not followed",
			ErrProtocol, resp.StatusCode, resp.Header.Get("Location"))
	case resp.StatusCode == http.StatusUnauthorized:
		return v, errSessionExpired
	case err != nil && resp.StatusCode == http.StatusNotFound,
		resp.StatusCode == http.StatusMethodNotAllowed && v.Object().Text("type") != "NOT_EDITABLE":
		return v, ErrUnsupported
	case err != nil:
		return v, fmt.Errorf("%w: status %d, %s", ErrProtocol, resp.StatusCode, Excerpt(data))
	case resp.StatusCode < 300:
		return v, nil
	}

	o := v.Object()
	r := &Refusal{
		Status:  resp.StatusCode,
		Code:    o.Text("error"),
		Message: o.Text("message"),
	}

	switch {
	case resp.StatusCode == http.StatusForbidden:
		return v, fmt.Errorf("%w: %w", ErrDenied, r)
	case resp.StatusCode == http.StatusNotFound && r.Code == "CLIENT_ERROR_NOT_FOUND":
		return v, ErrUnsupported
	}

	return v, r
}

// Excerpt quotes the start of an unreadable response for an error message.
func Excerpt(data []byte) string {
	text := strings.Join(strings.Fields(strings.ToValidUTF8(string(data[:min(len(data), 80)]), "?")), " ")
	return fmt.Sprintf("it begins with %q", text)
}
