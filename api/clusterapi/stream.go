package clusterapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/api/backupapi"
	"bcm/api/hiding"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
)

// These are the intervals and timeouts of a stream.
const (
	Heartbeat    = 15 * time.Second
	StreamPause  = 100 * time.Millisecond // collects changes that happen closely together
	ClusterLook  = time.Second            // how often the group of managers is checked
	writeTimeout = 10 * time.Second
)

// feed is one open stream of server-sent events.
type feed struct {
	*rest.Call
	topics []rest.Topic
	at     uint64 // all changes up to this index have been sent
	out    bytes.Buffer
	told   map[string]fsm.Progress
	group  string // the group of managers as sent last
	last   time.Time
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
}

// Position is the first event of a stream. It is also sent when a stream can't resume: then the
// client must read all objects again.
type Position struct {
	Index uint64 `json:"index"`
}

// StreamArea defines the event stream.
func StreamArea() rest.Area {
	return rest.Area{
		rest.Get(rest.StreamPath, access.Self, "stream",
			"Stream changes as server-sent events; Last-Event-ID resumes the stream",
			bindStream).Streaming(),
	}
}

// bindStream binds the stream to its route. The parameter names all topics.
func bindStream(a *rest.API, r rest.Route) {
	rest.Raw("text/event-stream", stream)(a, r.With(rest.Param{
		Name: "topics",
		Kind: "array",
		Summary: "Topics to include, repeated or separated by commas: " +
			strings.Join(a.TopicNames(), ", ") + ". Default: all topics that you may see",
	}))
}

// stream sends changes as server-sent events. An event has the object after its last change, and
// the index of the change as its id, so an interrupted stream resumes without a gap.
func stream(c *rest.Call) error {
	chosen, err := c.WantedTopics()
	if err != nil {
		return err
	}

	since, resumes, err := position(c)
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
		c.WhileAllowed(t.Right)
	}

	f := &feed{
		Call:   c,
		topics: chosen,
		told:   make(map[string]fsm.Progress),
	}

	h := c.Writer.Header()
	h.Set("Content-Type", "text/event-stream; charset=utf-8")
	h.Set("X-Accel-Buffering", "no")
	c.Writer.WriteHeader(http.StatusOK)
	f.begin(since, resumes)
	f.run()

	return nil
}

// position returns the index from which to resume: Last-Event-ID, or ?index.
func position(c *rest.Call) (index uint64, resumes bool, err error) {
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
func (f *feed) begin(since uint64, resumes bool) {
	f.out.WriteString("retry: 1000\n\n")
	if resumes && since <= f.View.Index && f.remembers(since) && !f.mayRevealRemovals(since) {
		f.at = since
		return
	}

	f.at = f.View.Index
	name := "ready"
	if resumes {
		name = "reset"
	}

	f.event(name, f.at, Position{f.at})
}

// remembers reports whether the audit trail still has all events after index.
func (f *feed) remembers(index uint64) bool {
	if index < f.View.Replaced() {
		return false
	}
	people, grid := f.View.Reach()
	return people.Index <= index && grid.Index <= index
}

// mayRevealRemovals reports whether objects were removed after index that may have been hidden from
// the user. Their access lists are gone, so the client has to read all objects again.
func (f *feed) mayRevealRemovals(index uint64) bool {
	return f.Filter().HidesAnything() && len(f.removedSince(index)) > 0
}

// run sends changes until the client disconnects or loses its right.
func (f *feed) run() {
	beat := time.NewTicker(Heartbeat)
	look := time.NewTicker(ClusterLook)
	defer beat.Stop()
	defer look.Stop()

	for {
		moved := f.Cluster.ProgressChanged() // taken before reading the progress, so that no change is missed
		if !f.tell() {
			return
		}

		beating := false
		select {
		case <-f.View.Stale():
		case <-moved:
		case <-look.C:
		case <-beat.C:
			beating = true
		case <-f.Context().Done():
			return
		case <-f.Closed:
			return
		}

		if beating && time.Since(f.last) >= Heartbeat-time.Second {
			f.out.WriteString(": still here\n\n")
		}
		if !f.pause() {
			return
		}
	}
}

// pause waits for [StreamPause]. It returns false when the stream ends.
func (f *feed) pause() bool {
	t := time.NewTimer(StreamPause)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-f.Context().Done():
		return false
	case <-f.Closed:
		return false
	}
}

// tell sends all changes since the last call. It returns false when the stream must end.
func (f *feed) tell() bool {
	v, err := f.Cluster.View(f.Context(), fsm.Local())
	if err != nil {
		return false
	}

	before := f.View
	f.View = v
	if v.Index < f.at || f.at < v.Replaced() { // a snapshot was restored
		f.at = v.Index
		f.event("reset", f.at, Position{f.at})
	}

	if !f.allowed() {
		return false
	}

	f.tellChanges(before)
	f.tellProgress()
	f.tellCluster()

	return f.flush()
}

// allowed checks again whether the client may read all topics.
func (f *feed) allowed() bool {
	user, access, err := f.Recheck(f.View)
	if err != nil {
		return false
	}

	f.User, f.Access = user, access // access lists may have changed, too
	return !slices.ContainsFunc(f.topics, func(t rest.Topic) bool { return !access.May(t.Right) })
}

// tellChanges sends the changes of the state. Of several changes at one index only the last has the
// id, so that a resumed stream repeats all of them or none.
func (f *feed) tellChanges(before *fsm.View) {
	if f.View.Index == f.at {
		return
	}

	var all []rest.Change
	for _, t := range f.topics {
		if t.Changes != nil {
			all = append(all, t.Changes(f.Call, f.at)...)
		}
	}

	all = append(all, f.removals(before)...)
	slices.SortStableFunc(all, func(a, b rest.Change) int { return cmp.Compare(a.Index, b.Index) })

	for i, c := range all {
		id := c.Index
		if i+1 < len(all) && all[i+1].Index == id {
			id = 0
		}
		f.event(c.Topic, id, c.Object)
	}

	f.at = f.View.Index
	fmt.Fprintf(&f.out, "id: %d\n\n", f.at)
}

// removals returns the removed objects that the user could see in an earlier state. Without a row
// in that state, an object is left out if any access list could have hidden it.
func (f *feed) removals(before *fsm.View) []rest.Change {
	filter := hiding.For(before, f.User)

	var all []rest.Change
	for _, e := range f.removedSince(f.at) {
		seen := f.Sees(e)
		if row := hiding.Find(before, e.Object.Noun, e.Object.ID); row != nil {
			seen = filter.Sees(row)
		}

		if seen {
			all = append(all, rest.Change{
				Index:  e.Index,
				Topic:  "removed",
				Object: Removed{e.Object.Noun, e.Object.ID},
			})
		}
	}

	return all
}

// removedSince returns the events of the audit trail about objects that were removed after index.
func (f *feed) removedSince(index uint64) (all []*audit.Event) {
	for e := range f.View.Events.Since(index) {
		if e.Result != "" || !strings.HasSuffix(e.Action, ".remove") {
			continue
		}
		if slices.ContainsFunc(f.topics, func(t rest.Topic) bool { return t.Name == e.Object.Noun }) {
			all = append(all, e)
		}
	}

	return all
}

// tellProgress sends the progress of the runs for which it has changed.
func (f *feed) tellProgress() {
	now := make(map[string]fsm.Progress)
	for _, p := range f.Cluster.Progresses() {
		topic := f.topicOfRun(p.Run)
		if topic == "" {
			continue
		}

		now[p.Run] = p
		if f.told[p.Run] != p {
			f.event("progress", 0, RunProgress{topic, p.Run, backupapi.ShowProgress(p)})
		}
	}

	f.told = now
}

// topicOfRun returns the topic of a run, or "" if the client does not get its progress.
func (f *feed) topicOfRun(id string) string {
	for _, t := range f.topics {
		if t.LiveRun == nil {
			continue
		}

		row := t.LiveRun(f.View, id)
		if row != nil && f.Sees(row) {
			return t.Name
		}
	}

	return ""
}

// tellCluster sends the group of managers if it has changed.
func (f *feed) tellCluster() {
	if !slices.ContainsFunc(f.topics, func(t rest.Topic) bool { return t.Name == clusterTopic }) {
		return
	}

	s := f.Cluster.Status()
	seen := fmt.Sprint(s.Leader, s.LeaderName, s.Term, s.FailureTolerance)
	for _, m := range s.Members {
		seen += fmt.Sprint(" ", m.ID, m.Name, m.Voter, m.Healthy)
	}

	if seen != f.group {
		f.group = seen
		f.event(clusterTopic, 0, clusterState(f.API, f.View))
	}
}

// event adds an event to the buffer. An id of 0 is left out.
func (f *feed) event(name string, id uint64, data any) {
	text, err := json.Marshal(data)
	if err != nil {
		f.Logger.Error("event not encoded", "event", name, "error", err)
		return
	}

	if id != 0 {
		fmt.Fprintf(&f.out, "id: %d\n", id)
	}

	fmt.Fprintf(&f.out, "event: %s\ndata: %s\n\n", name, text)
}

// flush sends the buffer to the client.
func (f *feed) flush() bool {
	if f.out.Len() == 0 {
		return true
	}

	control := http.NewResponseController(f.Writer)
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // fails only in tests
	if _, err := f.Writer.Write(f.out.Bytes()); err != nil {
		return false
	}

	f.out.Reset()
	f.last = time.Now()
	if err := control.Flush(); err != nil {
		return false
	}

	// With HTTP/2, a deadline ends the stream even if nothing is being written.
	_ = control.SetWriteDeadline(time.Time{})
	return true
}
