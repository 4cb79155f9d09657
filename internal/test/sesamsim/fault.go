package sesamsim

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"bcm/internal/test/sesamsim/api"
)

// FaultConfig configures random faults. It is also the JSON of the control endpoint. Rates are from
// 0 to 1.
type FaultConfig struct {
	// Latency is added to each response, plus a random time up to Jitter.
	Latency api.Duration `json:"latency"`
	Jitter  api.Duration `json:"jitter"`
	// ErrorRate is the share of requests answered with ErrorStatus (500 if 0).
	ErrorRate   float64 `json:"error_rate"`
	ErrorStatus int     `json:"error_status"`
	// DisconnectRate is the share of requests whose connection is closed.
	DisconnectRate float64 `json:"disconnect_rate"`
	// WrongRate is the share of requests with a wrong response of the kind WrongKind.
	WrongRate float64 `json:"wrong_rate"`
	WrongKind string  `json:"wrong"`
	// RedirectTarget is the target of the wrong response "redirect".
	RedirectTarget string `json:"elsewhere"`
	// When is "before" or "after": whether an error or disconnect occurs before or after the
	// request has taken effect.
	When string `json:"when"`
	// Paths limits faults to paths with these prefixes.
	Paths []string `json:"paths"`
	// Times limits the number of errors, disconnects and wrong responses; 0 means no limit.
	// Latency isn't limited.
	Times int `json:"times"`
}

// Validate checks the values and sets missing ones.
func (f *FaultConfig) Validate() error {
	for _, r := range []float64{f.ErrorRate, f.DisconnectRate, f.WrongRate} {
		if !(r >= 0 && r <= 1) {
			return fmt.Errorf("the rate of a fault must be between 0 and 1, not %v", r)
		}
	}

	if f.ErrorStatus == 0 {
		f.ErrorStatus = 500
	}
	if f.When == "" {
		f.When = "before"
	}
	if f.WrongKind == "" {
		f.WrongKind = "html"
	}
	if f.RedirectTarget == "" {
		f.RedirectTarget = "https://elsewhere.invalid/"
	}

	switch {
	case !slices.Contains(WrongKinds(), f.WrongKind):
		return fmt.Errorf("unknown kind of wrong response %q; possible are %s",
			f.WrongKind, strings.Join(WrongKinds(), ", "))
	case f.When != "before" && f.When != "after":
		return fmt.Errorf("when must be before or after, not %q", f.When)
	case f.ErrorStatus < 400 || f.ErrorStatus > 599:
		return fmt.Errorf("the status of an error must be between 400 and 599, not %d", f.ErrorStatus)
	case f.Latency < 0 || f.Jitter < 0 || f.Times < 0:
		return errors.New("latency, jitter and times of faults must not be negative")
	}

	return nil
}

// Fault is what goes wrong with one request.
type Fault struct {
	Delay          time.Duration
	Status         int // if not 0, fail with this status
	Disconnect     bool
	WrongKind      string // kind of a wrong response
	AfterEffect    bool   // the request takes effect before it fails
	redirectTarget string
}

// Fails reports whether anything goes wrong, apart from a delay.
func (m Fault) Fails() bool { return m.Status != 0 || m.Disconnect || m.WrongKind != "" }

// Name returns the fault's name for the request log.
func (m Fault) Name() string {
	switch {
	case m.Disconnect:
		return "disconnect"
	case m.WrongKind != "":
		return "wrong:" + m.WrongKind
	case m.Status != 0:
		return "error"
	}

	return ""
}

// FaultInjector makes all random decisions.
type FaultInjector struct {
	mu        sync.Mutex
	random    *rand.Rand
	faults    FaultConfig
	remaining int // remaining faults; -1: no limit
}

// NewFaultInjector returns an injector whose decisions depend on the seed.
func NewFaultInjector(seed uint64, f FaultConfig) *FaultInjector {
	d := &FaultInjector{random: rand.New(rand.NewPCG(seed, 0))}
	d.Set(f)
	return d
}

// Set replaces the faults.
func (d *FaultInjector) Set(f FaultConfig) {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.faults = f
	d.remaining = -1
	if f.Times > 0 {
		d.remaining = f.Times
	}
}

// Get returns the current configuration.
func (d *FaultInjector) Get() FaultConfig {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.faults
}

// IntN returns a random number from 0 to n-1.
func (d *FaultInjector) IntN(n int) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.random.IntN(n)
}

// Draw chooses the fault for one request.
func (d *FaultInjector) Draw(path string) Fault {
	d.mu.Lock()
	defer d.mu.Unlock()

	f := &d.faults
	if !f.appliesTo(path) {
		return Fault{}
	}

	m := Fault{Delay: time.Duration(f.Latency), AfterEffect: f.When == "after"}
	if f.Jitter > 0 {
		m.Delay += time.Duration(d.random.Int64N(int64(f.Jitter)))
	}
	if d.remaining == 0 {
		return m
	}

	hit := func(rate float64) bool { return rate > 0 && d.random.Float64() < rate }
	switch {
	case hit(f.DisconnectRate):
		m.Disconnect = true
	case hit(f.ErrorRate):
		m.Status = f.ErrorStatus
	case hit(f.WrongRate):
		m.WrongKind, m.redirectTarget = f.WrongKind, f.RedirectTarget
	}

	if m.Fails() && d.remaining > 0 {
		d.remaining--
	}

	return m
}

// appliesTo reports whether requests to a path may get faults.
func (f *FaultConfig) appliesTo(path string) bool {
	for _, p := range f.Paths {
		if strings.HasPrefix(path, p) {
			return true
		}
	}

	return len(f.Paths) == 0
}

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
