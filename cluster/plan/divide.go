package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

const (
	// readerStartGrace is how long a reachable node has to confirm its order for parts.
	readerStartGrace = 30 * time.Second
	// readerIdleGrace is how long an idle reader stays, since its coordinator may add more parts.
	readerIdleGrace = 10 * time.Second
	// lostReaderPause is how long a lost reader gets no parts. A node that shuts down still counts
	// as online for a moment.
	lostReaderPause = 15 * time.Second
	// stallGrace is how long the other readers have to report that they hang too.
	stallGrace = 10 * time.Second
	// partWaitLimit is how long parts wait for busy nodes while no other part is being read.
	partWaitLimit = time.Minute
)

// Divide gives the parts of divided runs to readers, in the order of their numbers, and takes them
// from readers that are lost. It gives up parts that no node can take, so no run waits for ever.
//
// The coordinator reads in the slot of its run, so a run always makes progress. Other readers only
// use free slots, and [placeWaiting] doesn't count them: if it needs the slot, the reader leaves after its
// current part.
func Divide(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	pass := &dividePass{
		v:             v,
		now:           now,
		helpersByNode: make(map[string]int),
		helpersByRun:  make(map[string]int),
	}

	var started []*fsm.Division
	for _, d := range v.Divisions.Walk("open", false, nil) {
		if d.Parts > 0 {
			started = append(started, d)
		}

		for _, r := range d.ActiveReaders() {
			pass.countHelper(d, r.Node, 1)
		}
	}

	for _, d := range started {
		r := &dividedRun{dividePass: pass, d: d}
		r.decide()
	}

	return pass.cmds, pass.next
}

// dividePass is the state of the grid during one run of [Divide]. Its counts include the decisions made so far.
// A helper is a reader other than the coordinator.
type dividePass struct {
	v             *fsm.View
	now           time.Time
	helpersByNode map[string]int
	helpersByRun  map[string]int

	cmds []fsm.Command
	next time.Time
}

func (p *dividePass) countHelper(d *fsm.Division, node string, change int) {
	if node != d.Node {
		p.helpersByNode[node] += change
		p.helpersByRun[d.ID] += change
	}
}

// freeSlots returns the unused slots of a node. It is negative if helpers occupy slots that runs need.
func (p *dividePass) freeSlots(n *fsm.Node) int {
	return n.Slots - p.v.Backups.Count("active", n.ID) - p.v.Jobs.Count("active", n.ID) - p.helpersByNode[n.ID]
}

// hasPassed reports whether wait has elapsed after since. If not, it schedules another pass for that time.
func (p *dividePass) hasPassed(since table.Time, wait time.Duration) bool {
	at := since.Add(wait).Time()
	if at.After(p.now) {
		p.next = earlier(p.next, at)
		return false
	}

	return true
}

// dividedRun decides about one run.
type dividedRun struct {
	*dividePass
	d *fsm.Division

	candidates []*fsm.Node // nodes other than the coordinator that may be readers
	queue      []*fsm.Part // queued parts about which nothing is decided yet
}

func (r *dividedRun) decide() {
	if r.endLostReaders() {
		return // their parts are queued in the next view
	}

	r.queue = slices.Collect(r.v.Parts.By("queued", r.d.ID))
	if r.d.Epoch != r.v.Epoch() {
		r.failParts(stateRestored, func(*fsm.Part) bool { return true })
		return
	}
	if r.isCancelled() {
		return // the coordinator stops the parts
	}

	r.candidates = slices.DeleteFunc(fsm.ReadersOfRun(r.v.Tables, r.d.ID), func(n *fsm.Node) bool {
		return n.ID == r.d.Node || r.d.IsRefused(n.ID)
	})

	r.failParts("no node that may read it is left", r.isImpossible)
	r.distribute()
}

// stateRestored is the reason for ending the parts that a restored state has. Their coordinator has
// given them up.
const stateRestored = "the state of the cluster was restored"

func (r *dividedRun) isCancelled() bool {
	whole := cmp.Or(r.v.BackupRun(r.d.ID), r.v.JobRun(r.d.ID))
	return whole == nil || whole.Cancel
}

// endLostReaders ends the readers that can't go on, and reports whether there are any.
func (r *dividedRun) endLostReaders() (found bool) {
	for _, reader := range r.d.ActiveReaders() {
		if fault := r.faultOf(reader); fault != "" {
			r.endReader(reader, fault)
			r.moveIfOwnNodeHangs(reader)
			found = true
		}
	}

	return found
}

// faultOf returns why a reader must be given up, or "" if it may continue.
func (r *dividedRun) faultOf(reader *fsm.Reader) string {
	if r.d.Epoch != r.v.Epoch() {
		return stateRestored
	}
	if reason := nodeUnavailable(r.v, reader.Node, fsm.RoleBackupManager); reason != "" {
		return reason
	}
	if !reader.Started && r.hasPassed(reader.ChangedAt, readerStartGrace) {
		return fmt.Sprintf("node %s did not start within %s", r.v.NodeName(reader.Node), readerStartGrace)
	}

	if reader.StalledAt != 0 && r.hasPassed(reader.StalledAt, stallGrace) && r.hasWorkingNode() {
		return fsm.StalledReason + ": " + reader.Reason
	}

	for _, number := range reader.Held {
		p := r.part(number)
		if p.StopAt != 0 && r.hasPassed(p.StopAt, cancelGrace) {
			return fmt.Sprintf("node %s did not stop a part within %s", r.v.NodeName(reader.Node), cancelGrace)
		}
	}

	return ""
}

// moveIfOwnNodeHangs interrupts a backup if the reader that hangs is on the backup's own node. That node
// could not join the parts either, so the backup needs a new attempt.
func (r *dividedRun) moveIfOwnNodeHangs(reader *fsm.Reader) {
	hangs := reader.Node == r.d.Node && reader.StalledAt != 0
	if hangs && r.d.Backup != nil && r.d.Attempt <= fsm.MaxMoves {
		move := &command.InterruptBackup{ID: r.d.ID, Attempt: r.d.Attempt}
		move.Reason = fsm.StalledReason + ": " + reader.Reason
		move.Cause = fsm.CauseStall
		r.cmds = append(r.cmds, move)
	}
}

// hasWorkingNode reports whether a node that may read parts is not known to hang. If all hang, the
// file server is to blame, and the readers wait for it.
func (r *dividedRun) hasWorkingNode() bool {
	works := func(node string) bool {
		reader := r.d.Reader(node)
		return reader == nil || !reader.Refused && reader.StalledAt == 0
	}

	return works(r.d.Node) ||
		slices.ContainsFunc(fsm.ReadersOfRun(r.v.Tables, r.d.ID), func(n *fsm.Node) bool { return works(n.ID) })
}

func (r *dividedRun) endReader(reader *fsm.Reader, fault string) {
	order := command.ReaderOrder{ID: r.d.ReaderID(reader.Node), Attempt: reader.Attempt}
	r.cmds = append(r.cmds, &command.EndReader{ReaderOrder: order, Fault: fault})
}

// part returns a part that a reader holds.
func (r *dividedRun) part(number int) *fsm.Part {
	p, _ := r.v.Parts.Get(fsm.PartID(r.d.ID, number))
	return p
}

func (r *dividedRun) seen(p *fsm.Part) command.SeenPart {
	return command.SeenPart{
		Run:     r.d.ID,
		Session: r.d.Session,
		Number:  p.Number,
		Try:     p.Try,
	}
}

// isImpossible reports whether no node could take a part, even if all were idle.
func (r *dividedRun) isImpossible(p *fsm.Part) bool {
	if r.d.Node != p.NotOn && !r.d.IsRefused(r.d.Node) {
		return false
	}

	return !slices.ContainsFunc(r.candidates, func(n *fsm.Node) bool { return n.ID != p.NotOn })
}

// failParts gives up the queued parts that match.
func (r *dividedRun) failParts(reason string, matches func(*fsm.Part) bool) {
	r.queue = slices.DeleteFunc(r.queue, func(p *fsm.Part) bool {
		if !matches(p) {
			return false
		}

		r.cmds = append(r.cmds, &command.FailPart{SeenPart: r.seen(p), Reason: reason})
		return true
	})
}

// readersOfOtherRuns returns how many nodes read the same files as this backup, but for other backups.
func (r *dividedRun) readersOfOtherRuns() (n int) {
	own, ok := r.v.Backups.Get(r.d.ID)
	if !ok || r.d.Backup == nil {
		return 0
	}

	for _, other := range r.v.Backups.Walk("active", false, nil) {
		source := other.Source
		if t, ok := r.v.Tasks.Get(other.Task); ok {
			source = &t.Source
		}

		// For another client, on a node that can't read for this run, the same path may name other files.
		samePlace := other.Client == own.Client || other.Node == own.Node || r.isCandidate(other.Node)
		if other.ID != own.ID && samePlace && source != nil && pathsOverlap(source, &r.d.Backup.Source) {
			n += 1 + r.helpersByRun[other.ID]
		}
	}

	return n
}

func (r *dividedRun) isCandidate(node string) bool {
	return slices.ContainsFunc(r.candidates, func(n *fsm.Node) bool { return n.ID == node })
}

// pathsOverlap reports whether two sources have files in common.
func pathsOverlap(a, b *fsm.Source) bool {
	isWithin := func(path, folder string) bool {
		return strings.HasPrefix(path+"/", strings.TrimSuffix(folder, "/")+"/")
	}

	for _, p := range a.Origins() {
		if slices.ContainsFunc(b.Origins(), func(q string) bool { return isWithin(p, q) || isWithin(q, p) }) {
			return true
		}
	}

	return false
}
