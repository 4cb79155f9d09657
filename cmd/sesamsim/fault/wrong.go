package fault

import (
	"bytes"
	"net/http"
	"strconv"

	"bcm/cmd/sesamsim/api"
)

// HugeResponseSize is the size of the wrong response "huge".
const HugeResponseSize = 64 << 20

// WrongKinds returns the kinds of wrong responses that clients must handle.
func WrongKinds() []string {
	return []string{"html", "text", "empty", "truncated", "garbage", "shape", "huge", "redirect", "no-session"}
}

// SendWrong sends a wrong response instead of the right one.
func (m Fault) SendWrong(w http.ResponseWriter, correct api.Reply) {
	switch m.WrongKind {
	case "html":
		send(w, http.StatusOK, "text/html", []byte("<!DOCTYPE html>\n<html><body><h1>Welcome</h1></body></html>\n"))
	case "text":
		send(w, http.StatusOK, "text/plain", []byte("something else"))
	case "empty":
		send(w, correct.Status, correct.ContentType, nil)
	case "truncated":
		w.Header().Set("Content-Length", strconv.Itoa(len(correct.Body)+20))
		send(w, correct.Status, correct.ContentType, correct.Body[:len(correct.Body)/2])
		abort(w)
	case "garbage":
		send(w, correct.Status, correct.ContentType, append([]byte(`{"a":[1,2,`), correct.Body...))
	case "shape":
		send(w, http.StatusOK, "application/json",
			[]byte(`{"unexpected":[{"id":{"deep":true},"name":17,"groups":"none"}]}`))
	case "huge":
		sendHuge(w)
	case "redirect":
		w.Header().Set("Location", m.redirectTarget)
		send(w, http.StatusTemporaryRedirect, "text/html", nil)
	case "no-session": // like a login that requires a second factor
		send(w, http.StatusOK, "application/json", []byte(`{"sessionId":null}`))
	}
}

// abort sends what has been written and closes the connection.
func abort(w http.ResponseWriter) {
	if err := http.NewResponseController(w).Flush(); err != nil {
		panic(http.ErrAbortHandler) // the client has disconnected
	}
	panic(http.ErrAbortHandler)
}

// sendHuge sends a valid list that is too large.
func sendHuge(w http.ResponseWriter) {
	w.Header().Set("Content-Type", "application/json")
	line := []byte(`{"name":"` + string(bytes.Repeat([]byte("x"), 1000)) + `"},` + "\n")
	if _, err := w.Write([]byte("[")); err != nil {
		return
	}

	for n := 0; n < HugeResponseSize; n += len(line) {
		if _, err := w.Write(line); err != nil {
			return // the client has disconnected
		}
	}

	_, _ = w.Write([]byte("null]"))
}

func send(w http.ResponseWriter, status int, contentType string, body []byte) {
	api.Reply{
		Status:      status,
		ContentType: contentType,
		Body:        body,
	}.Send(w)
}
