package clusterapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/api/backupapi"
	"bcm/api/rest"
	"bcm/fsm"
)

// These are the intervals and timeouts of a stream.
const (
	Heartbeat            = 15 * time.Second
	StreamPause          = 100 * time.Millisecond // collects changes that happen closely together
	ClusterCheckInterval = time.Second            // how often the group of managers is checked
	writeTimeout         = 10 * time.Second
)

// eventStream is one open stream of server-sent events.
type eventStream struct {
	*rest.Call
	topics       []rest.Topic
	sentIndex    uint64 // all changes up to this index have been sent
	buffer       bytes.Buffer
	sentProgress map[string]progressState
	sentMembers  string // the group of managers as sent last
	lastWrite    time.Time
}

// Removed is the event for a removed object.
type Removed struct {
	Topic string `json:"topic"`
	ID    string `json:"id"`
}

// RunProgress is the event for the progress of a run.
type RunProgress struct {
	Topic    string              `json:"topic"`
	ID       string              `json:"id"`
	Progress *backupapi.Progress `json:"progress"`

	// Parts and readers; only if the run is divided
	Division *backupapi.DivisionSummary `json:"division,omitempty"`
}

// progressState is the content of a [RunProgress] in a form that can be compared.
type progressState struct {
	progress fsm.Progress
	division backupapi.DivisionSummary
}

// Position is the first event of a stream. It is also sent when a stream can't resume: then the
// client must read all objects again.
type Position struct {
	Index uint64 `json:"index"`
}

// StreamArea defines the event stream.
func StreamArea() rest.Area {
	return rest.Area{
		rest.Get(rest.StreamPath, fsm.SelfRight, "stream",
			"Stream changes as server-sent events; Last-Event-ID resumes the stream",
			bindStream).Streaming(),
	}
}

// bindStream binds the stream to its route. The parameter names all topics.
func bindStream(a *rest.API, r rest.Route) {
	rest.Raw("text/event-stream", serveStream)(a, r.With(rest.Param{
		Name: "topics",
		Kind: "array",
		Summary: "Topics to include, repeated or separated by commas: " +
			strings.Join(a.TopicNames(), ", ") + ". Default: all topics that you may see",
	}))
}

// serveStream sends changes as server-sent events. An event has the object after its last change,
// and the index of the change as its id, so an interrupted stream resumes without a gap.
func serveStream(c *rest.Call) error {
	chosen, err := c.WantedTopics()
	if err != nil {
		return err
	}

	since, resumes, err := resumeIndex(c)
	if err != nil {
		return err
	}

	select {
	case c.OpenStreams <- struct{}{}:
		defer func() { <-c.OpenStreams }()
	default:
		return fsm.Errorf(fsm.Exhausted, "this manager already has %d open streams; use another manager",
			rest.MaxStreams)
	}

	for _, t := range chosen {
		c.EndWithoutRight(t.Right)
	}

	es := &eventStream{
		Call:         c,
		topics:       chosen,
		sentProgress: make(map[string]progressState),
	}

	h := c.Writer.Header()
	h.Set("Content-Type", "text/event-stream; charset=utf-8")
	h.Set("X-Accel-Buffering", "no")
	c.Writer.WriteHeader(http.StatusOK)
	es.begin(since, resumes)
	es.run()

	return nil
}

// resumeIndex returns the index from which to resume: Last-Event-ID, or ?index.
func resumeIndex(c *rest.Call) (index uint64, resumes bool, err error) {
	name := "Last-Event-ID"
	s := c.Request.Header.Get("Last-Event-ID")
	if s == "" {
		name, s = "index", c.Query.Get("index")
	}
	if s == "" {
		return 0, false, nil
	}
	if index, err = strconv.ParseUint(s, 10, 64); err != nil {
		return 0, false, rest.Invalid(name, "%q is not an index", s)
	}

	return index, true, nil
}

// begin sends the position of the stream. A stream can't resume from an index that is so old that
// removals may be missing from the audit trail, or that a restored snapshot does not have.
func (es *eventStream) begin(since uint64, resumes bool) {
	es.buffer.WriteString("retry: 1000\n\n")
	canResume := resumes && since <= es.View.Index && es.hasEventsSince(since)
	if canResume && !es.mayRevealRemovals(since) {
		es.sentIndex = since
		return
	}

	es.sentIndex = es.View.Index
	name := "ready"
	if resumes {
		name = "reset"
	}

	es.addEvent(name, es.sentIndex, Position{es.sentIndex})
}

// hasEventsSince reports whether the audit trail still has all events after index.
func (es *eventStream) hasEventsSince(index uint64) bool {
	if index < es.View.ReplacedAtIndex() {
		return false
	}
	people, grid := es.View.AuditReach()
	return people.Index <= index && grid.Index <= index
}

// mayRevealRemovals reports whether objects were removed after index that may have been hidden from
// the user. Their access lists are gone, so the client has to read all objects again.
func (es *eventStream) mayRevealRemovals(index uint64) bool {
	return es.Filter().HidesAnything() && len(es.removedSince(index)) > 0
}

// run sends changes until the client disconnects or loses its right.
func (es *eventStream) run() {
	beat := time.NewTicker(Heartbeat)
	clusterCheck := time.NewTicker(ClusterCheckInterval)
	defer beat.Stop()
	defer clusterCheck.Stop()

	for {
		// Take the channel before reading the progress, so that no change is missed.
		progressChanged := es.Cluster.ProgressChanged()
		if !es.sendUpdates() {
			return
		}

		beating := false
		select {
		case <-es.View.Stale():
		case <-progressChanged:
		case <-clusterCheck.C:
		case <-beat.C:
			beating = true
		case <-es.Context().Done():
			return
		case <-es.Closed:
			return
		}

		if beating && time.Since(es.lastWrite) >= Heartbeat-time.Second {
			es.buffer.WriteString(": still here\n\n")
		}
		if !es.pause() {
			return
		}
	}
}

// pause waits for [StreamPause]. It returns false when the stream ends.
func (es *eventStream) pause() bool {
	t := time.NewTimer(StreamPause)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-es.Context().Done():
		return false
	case <-es.Closed:
		return false
	}
}

// sendUpdates sends all changes since the last call. It returns false when the stream must end.
func (es *eventStream) sendUpdates() bool {
	v, err := es.Cluster.View(es.Context(), fsm.Local())
	if err != nil {
		return false
	}

	before := es.View
	es.View = v
	if v.Index < es.sentIndex || es.sentIndex < v.ReplacedAtIndex() { // a snapshot was restored
		es.sentIndex = v.Index
		es.addEvent("reset", es.sentIndex, Position{es.sentIndex})
	}

	if !es.stillAllowed() {
		return false
	}

	es.addChanges(before)
	es.addProgress()
	es.addClusterStatus()

	return es.flush()
}

// stillAllowed checks again whether the client may read all topics.
func (es *eventStream) stillAllowed() bool {
	user, access, err := es.Recheck(es.View)
	if err != nil {
		return false
	}

	es.User, es.Access = user, access // access lists may have changed, too
	return !slices.ContainsFunc(es.topics, func(t rest.Topic) bool { return !access.May(t.Right) })
}

// addEvent adds an event to the buffer. An id of 0 is left out.
func (es *eventStream) addEvent(name string, id uint64, data any) {
	text, err := json.Marshal(data)
	if err != nil {
		es.Logger.Error("event not encoded", "event", name, "error", err)
		return
	}

	if id != 0 {
		fmt.Fprintf(&es.buffer, "id: %d\n", id)
	}

	fmt.Fprintf(&es.buffer, "event: %s\ndata: %s\n\n", name, text)
}

// flush sends the buffer to the client.
func (es *eventStream) flush() bool {
	if es.buffer.Len() == 0 {
		return true
	}

	control := http.NewResponseController(es.Writer)
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // fails only in tests
	if _, err := es.Writer.Write(es.buffer.Bytes()); err != nil {
		return false
	}

	es.buffer.Reset()
	es.lastWrite = time.Now()
	if err := control.Flush(); err != nil {
		return false
	}

	// With HTTP/2, a deadline ends the stream even if nothing is being written.
	_ = control.SetWriteDeadline(time.Time{})
	return true
}
