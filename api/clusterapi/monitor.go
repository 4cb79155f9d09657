package clusterapi

import (
	"fmt"
	"net/http"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/internal/duration"
)

// Limits for logs and profiles.
const (
	logBufferLines     = 1024 // lines of the log that are buffered for a slow reader
	maxProfileDuration = time.Minute
)

// MonitorArea defines the log and the profiles of a manager.
func MonitorArea() rest.Area {
	level := []rest.Param{{
		Name:    "level",
		Kind:    "string",
		Summary: "Lowest log level to include: trace, debug, info, warn or error; default: info",
	}}

	sample := []rest.Param{
		{
			Name:    "of",
			Kind:    "string",
			Summary: "Profile type: " + strings.Join(profileKinds(), ", "),
		},
		{
			Name:    "for",
			Kind:    "string",
			Summary: "Duration of the CPU profile, up to one minute; default: 5s",
		},
	}

	return rest.Area{
		rest.Get("/v1/cluster/log", fsm.ClusterWrite, "followLog",
			"Follow the log of the responding manager", rest.Raw("text/plain", followLog), level...).
			Streaming().Local(),
		rest.Get("/v1/cluster/profile", fsm.ClusterWrite, "getProfile",
			"Download a pprof profile of the responding manager", rest.Raw(rest.BinaryType, sendProfile),
			sample...).Streaming().Local().
			Requires("of"),
	}
}

// logLines buffers lines of the log for a client that follows it. Logging never waits for the
// client: lines that don't fit are counted and dropped.
type logLines struct {
	lines   chan []byte
	dropped atomic.Int64
}

func (l *logLines) Write(p []byte) (int, error) {
	select {
	case l.lines <- slices.Clone(p):
	default:
		l.dropped.Add(1)
	}

	return len(p), nil
}

// followLog streams new log lines of this manager.
func followLog(c *rest.Call) error {
	level := hclog.Info
	if name := c.Query.Get("level"); name != "" {
		if level = hclog.LevelFromString(name); level == hclog.NoLevel {
			return rest.Invalid("level", "%q is not one of trace, debug, info, warn, error", name)
		}
	}

	log, ok := c.Log.(hclog.InterceptLogger)
	if !ok {
		return fsm.Errorf(fsm.Unavailable, "this manager can't stream its log")
	}

	l := &logLines{lines: make(chan []byte, logBufferLines)}
	sink := hclog.NewSinkAdapter(&hclog.LoggerOptions{Level: level, Output: l})
	log.RegisterSink(sink)
	defer log.DeregisterSink(sink)

	c.SetHeader("Content-Type", "text/plain; charset=utf-8")
	c.SetHeader("X-Accel-Buffering", "no")
	c.Writer.WriteHeader(http.StatusOK)
	control := http.NewResponseController(c.Writer)
	for {
		if err := control.Flush(); err != nil {
			return nil //nolint:nilerr // the client has disconnected
		}

		select {
		case line := <-l.lines:
			_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // test servers don't support deadlines
			if n := l.dropped.Swap(0); n > 0 {
				fmt.Fprintf(c.Writer, "(%d lines were left out: they came faster than they were read)\n", n)
			}
			_, _ = c.Writer.Write(line) // Flush returns the error
		case <-c.Context().Done():
			return nil
		case <-c.Closed:
			return nil
		}
	}
}

// profileKinds lists the available profiles of this process.
func profileKinds() []string {
	return []string{"cpu", "goroutine", "heap", "mutex", "block", "threadcreate"}
}

// sendProfile sends a profile of this process in pprof format, or as text for goroutines.
func sendProfile(c *rest.Call) error {
	kind := c.Query.Get("of")
	if !slices.Contains(profileKinds(), kind) {
		return rest.Invalid("of", "%q is not one of %s", kind, strings.Join(profileKinds(), ", "))
	}

	span := 5 * time.Second
	if s := c.Query.Get("for"); s != "" {
		var err error
		span, err = duration.Parse(s)
		if err != nil || span <= 0 || span > maxProfileDuration {
			return rest.Invalid("for", "%q is not a duration up to %v", s, maxProfileDuration)
		}
	}

	c.SetHeader("Content-Type", rest.BinaryType)
	if kind != "cpu" {
		text := 0
		if kind == "goroutine" {
			text = 1
			c.SetHeader("Content-Type", "text/plain; charset=utf-8")
		}

		return pprof.Lookup(kind).WriteTo(c.Writer, text)
	}

	if err := pprof.StartCPUProfile(c.Writer); err != nil {
		return fsm.Errorf(fsm.Conflict, "another profile of this manager is already running; try again later: %v", err)
	}
	defer pprof.StopCPUProfile()

	end := time.NewTimer(span)
	defer end.Stop()

	select {
	case <-end.C:
	case <-c.Context().Done():
	case <-c.Closed:
	}

	return nil
}
