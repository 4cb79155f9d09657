package s3server

import (
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"
)

// exchange is one request on its way through the proxy.
type exchange struct {
	proxy     *Proxy
	writer    http.ResponseWriter
	request   *http.Request
	operation Operation

	fault     Fault
	faults    Faults
	down      bool
	intercept func(http.ResponseWriter, *http.Request) bool
	position  float64 // where in a body the fault happens, from 0 to 1
}

// WriteError answers with an S3 error.
func WriteError(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, html.EscapeString(message))
}

// hangUp closes the connection.
func hangUp() { panic(http.ErrAbortHandler) }

func (e *exchange) run() {
	e.writer.Header().Set("Date", time.Now().Add(e.faults.DateShift).UTC().Format(http.TimeFormat))

	if e.down {
		hangUp()
	}
	if e.intercept != nil && e.intercept(e.writer, e.request) {
		return
	}

	if e.fault == Cut && e.request.ContentLength > 0 {
		_, _ = io.CopyN(io.Discard, e.request.Body, int64(e.offset(int(e.request.ContentLength))))

		hangUp()
	}

	body, err := io.ReadAll(e.request.Body)
	if err != nil {
		hangUp()
	}

	if !e.answerItself() {
		e.forward(body)
	}
}

func (e *exchange) offset(size int) int { return int(e.position * float64(size)) }

// answerItself handles the faults with which the request doesn't reach the server.
func (e *exchange) answerItself() bool {
	switch e.fault {
	case SlowDown:
		WriteError(e.writer, http.StatusServiceUnavailable, "SlowDown", "Please reduce your request rate.")
	case EmptyPage, EarlyEnd:
		e.writeEmptyPage()
	case RepeatedPage:
		_, _ = e.writer.Write(e.proxy.swapPage(e.request, nil))
	case Stall:
		if e.operation == Get {
			return false
		}

		e.stall()
	default:
		return false
	}

	return true
}

// writeEmptyPage writes a page whose successor begins where it does itself.
func (e *exchange) writeEmptyPage() {
	query := e.request.URL.Query()
	element := func(name, value string) string {
		return fmt.Sprintf("<%s>%s</%[1]s>", name, html.EscapeString(value))
	}

	root, next := "ListBucketResult", element("NextContinuationToken", query.Get("continuation-token"))
	if query.Has("versions") {
		root = "ListVersionsResult"
		next = element("NextKeyMarker", query.Get("key-marker")) +
			element("NextVersionIdMarker", query.Get("version-id-marker"))
	}

	if e.fault == EarlyEnd {
		next = ""
	}

	fmt.Fprintf(e.writer, "<%s><IsTruncated>%t</IsTruncated>%s</%[1]s>", root, e.fault == EmptyPage, next)
}

func (e *exchange) stall() {
	var timeout <-chan time.Time
	if e.faults.StallFor > 0 {
		timeout = time.After(e.faults.StallFor)
	}

	select {
	case <-timeout:
	case <-e.request.Context().Done():
	case <-e.proxy.closed:
	}

	hangUp()
}

// forward keeps the Host header, because the signature covers it.
func (e *exchange) forward(body []byte) {
	if e.fault == ChangedUpload {
		body[e.offset(len(body))] ^= 1
	}

	server := e.proxy.Bucket.Server

	out := e.request.Clone(e.request.Context())
	out.URL.Scheme, out.URL.Host = "https", strings.TrimPrefix(server.Endpoint, "https://")
	out.RequestURI = ""
	out.Header.Del("Expect")

	response, err := server.send(out, body)
	if err != nil {
		e.giveUp(err)
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	if err != nil {
		e.giveUp(err)
	}
	if e.fault == LostAnswer {
		hangUp()
	}

	e.relay(response, answer)
}

// giveUp closes the connection after a failure that isn't one of the planned faults, and logs it.
func (e *exchange) giveUp(err error) {
	if e.request.Context().Err() == nil {
		e.proxy.logf("the proxy could not forward %s %s: %v", e.request.Method, e.request.URL, err)
	}

	hangUp()
}

func (e *exchange) relay(response *http.Response, answer []byte) {
	succeeded := response.StatusCode < http.StatusMultipleChoices
	breaks := e.fault == Cut || e.fault == Stall

	switch {
	case breaks && len(answer) == 0:
		hangUp()
	case e.fault == ChangedDownload && succeeded && len(answer) > 0:
		answer[e.offset(len(answer))] ^= 1
	case e.operation == List && succeeded && !breaks:
		e.proxy.swapPage(e.request, answer)
	}

	response.Header.Del("Date")
	maps.Copy(e.writer.Header(), response.Header)
	e.writer.WriteHeader(response.StatusCode)

	if !breaks {
		_, _ = e.writer.Write(answer)
		return
	}

	_, _ = e.writer.Write(answer[:e.offset(len(answer))])
	_ = http.NewResponseController(e.writer).Flush()

	if e.fault == Stall {
		e.stall()
	}

	hangUp()
}
