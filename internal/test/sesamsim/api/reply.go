package api

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
)

// Reply is a response that hasn't been sent yet, so that a fault can still change it.
type Reply struct {
	Status      int
	ContentType string
	Body        []byte
	rest        func(io.Writer) error // writes what follows Body in a long response
}

// Raw is a response that isn't JSON.
type Raw struct{ ContentType, Body string }

// JSON returns a value without a final line break and without escaped HTML.
func JSON(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)

	if err := e.Encode(v); err != nil {
		return nil, err
	}

	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Send writes the response.
func (a Reply) Send(w http.ResponseWriter) {
	if a.ContentType != "" {
		w.Header().Set("Content-Type", a.ContentType)
	}
	if a.Status == http.StatusUnauthorized {
		// Many clients send a password only after this challenge.
		w.Header().Set("WWW-Authenticate", `Basic realm="SEP sesam", charset="UTF-8"`)
	}

	w.WriteHeader(a.Status)
	_, _ = w.Write(a.Body) // the client may have disconnected
	if a.rest != nil && a.rest(w) != nil {
		panic(http.ErrAbortHandler)
	}
}
