package sesam

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// reports is what the cluster has received from a watch.
type reports struct {
	reported   *command.ObserveServer  // nil before the first report
	confirmed  time.Time               // when a read was last confirmed
	unreported map[fsm.RemoteKind]bool // kinds that were read since their last report
	partial    map[fsm.RemoteKind]bool // kinds of which the cluster may have further objects

	objects           map[fsm.RemoteKind]checksums
	summaries, months checksums
	resultsAt         time.Time
}

func newReports() reports {
	return reports{
		unreported: make(map[fsm.RemoteKind]bool),
		partial:    make(map[fsm.RemoteKind]bool),
		objects:    make(map[fsm.RemoteKind]checksums),
	}
}

// checksums stands for values that were reported, by name.
type checksums map[string]uint64

var checksumSeed = maphash.MakeSeed()

// changedSince returns the values that differ from those of a report, and the checksums of all.
func changedSince[T any](reported checksums, all []T, nameOf func(*T) string) (changed []T, current checksums) {
	current = make(checksums, len(all))
	for i := range all {
		name, sum := nameOf(&all[i]), maphash.Bytes(checksumSeed, table.MustEncode(&all[i]))
		if current[name] = sum; sum != reported[name] {
			changed = append(changed, all[i])
		}
	}

	return changed, current
}

// report reports what has changed since the last report. It returns the error of the read or of
// the report. After a failed report everything is reported again.
func (w *watch) report(ctx context.Context, failure error) error {
	state := &command.ObserveServer{ID: w.Access.ID}
	if failure != nil {
		state.Error = failure.Error()
		// A wrong certificate may be that of a firewall, or of another host with the same address.
		noRoute := errors.Is(failure, rest.ErrUnreachable) || errors.Is(failure, rest.ErrFingerprint)
		state.NoRoute = noRoute && w.monitor != ""
	} else if !w.standsBy() {
		if err := w.reportLists(ctx); err != nil {
			w.resetReported(err)
			return err
		}

		state.Release, state.MissingCapabilities = w.state.release, w.missingCapabilities()
	}

	if w.differsFromReported(state, failure != nil) {
		if err := w.cfg.Report(ctx, state); err != nil {
			w.resetReported(err)
			return err
		}
		w.reported, w.confirmed = state, time.Time{}
	}

	if failure == nil && w.standsBy() {
		return errNotMonitored
	}
	if failure == nil && (w.wantedRead != 0 || time.Since(w.confirmed) >= fsm.ConfirmInterval) {
		w.confirmRead(ctx)
	}

	return failure
}

// confirmRead tells the cluster that its knowledge of the server is current. If the report is lost, the
// next one takes its place.
func (w *watch) confirmRead(ctx context.Context) {
	err := w.cfg.Report(ctx, &command.ConfirmRead{ID: w.Access.ID, WantedRead: w.wantedRead})
	if fsm.CodeOf(err) == fsm.Conflict { // the cluster has given the server up meanwhile
		w.reported = nil
	}

	w.confirmed = time.Now()
}

// resetReported makes the next report complete, as it is uncertain what the cluster has received.
func (w *watch) resetReported(err error) {
	w.cfg.Log.Warn("could not report the state of a server", "server", w.Access.Name, "error", err)
	w.reports = newReports()
}

// Limits of one report in bytes. An entry of the replicated log may have 2 MiB.
const (
	maxObjectBytes   = 384 << 10  // for objects and the names of removed objects
	maxKeptNameBytes = 1536 << 10 // for the names of objects in later parts
)

func (w *watch) missingCapabilities() map[string]string {
	missing := maps.Clone(w.state.missingCapabilities)
	if why := w.cfg.Host.whyCannotInstall(); why != "" {
		missing[fsm.CanCertificates] = why
	}

	count := 0
	for _, objects := range w.objects {
		count += len(objects)
	}
	if count > fsm.MaxRemoteObjects {
		missing[fsm.CanTasks] = fmt.Sprintf("the cluster keeps only %d objects of a server", fsm.MaxRemoteObjects)
	}

	return missing
}

func (w *watch) reportLists(ctx context.Context) error {
	mayHaveRuns := w.unreported[fsm.ServerTask] || w.unreported[fsm.ServerResult] || w.summaries == nil
	var parts []*command.ObserveObjects

	for _, k := range fsm.RemoteKinds() {
		if !w.unreported[k] && w.objects[k] != nil {
			continue
		}

		found := w.state.objectsOf(k)
		if w.state.hasRead(k) {
			parts = append(parts, w.changesOf(k, w.trials.without(found))...)
		}
	}

	parts = append(removalsIn(parts), parts...)
	hasRestarted := w.noteRestart()
	for i, part := range parts {
		part.AfterRestart = hasRestarted
		part.More = i+1 < len(parts) && parts[i+1].Kind.IsSynced()
		if part.Kind == fsm.ServerEvent || part.Kind == fsm.ServerSchedule || part.Kind == fsm.ServerACL {
			w.redefinitions.Add(1)
		}
		if err := w.cfg.Report(ctx, part); err != nil {
			return err
		}
	}

	clear(w.unreported)
	if !mayHaveRuns || w.results.readAt.IsZero() {
		return nil
	}

	return w.reportRuns(ctx)
}

// noteRestart reports whether the server has ended a session since it was last read with all its clients and tasks. A
// reset to an older image does that, however short it is.
func (w *watch) noteRestart() bool {
	lostAt := w.SessionLostAt()
	hasRestarted := lostAt.After(w.definitionsAt)
	w.definitionsAt = slices.MinFunc(
		[]time.Time{w.reads[fsm.CanClients].at, w.reads[fsm.CanTasks].at}, time.Time.Compare)

	return hasRestarted
}

// removalsIn returns reports about the clients and tasks that are gone. They come first, while the cluster still has
// the events, lists and users that their definitions need.
func removalsIn(parts []*command.ObserveObjects) (removals []*command.ObserveObjects) {
	for _, part := range parts {
		if part.Kind != fsm.ServerClient && part.Kind != fsm.ServerTask || !part.Complete && len(part.Gone) == 0 {
			continue
		}

		removal := *part
		removal.Objects, removal.Keep = nil, slices.Clone(part.Keep)
		for i := 0; part.Complete && i < len(part.Objects); i++ {
			removal.Keep = append(removal.Keep, part.Objects[i].Name)
		}

		removals = append(removals, &removal)
	}

	return removals
}

// changesOf returns the reports about one kind, and counts them as sent.
func (w *watch) changesOf(k fsm.RemoteKind, found []fsm.Observed) []*command.ObserveObjects {
	lacks := w.state.missingCapabilities[listOf(k).capability] != ""
	if k == fsm.ServerACL {
		lacks = lacks || w.state.hasUnnamedLists()
	}

	if w.partial[k] && !lacks {
		w.partial[k], w.objects[k] = false, nil
	}

	previous, cmd := w.objects[k], command.ObserveObjects{Server: w.Access.ID, Kind: k}
	cmd.Objects, w.objects[k] = changedSince(previous, found, func(o *fsm.Observed) string { return o.Name })

	for name := range previous {
		if _, ok := w.objects[k][name]; !ok {
			cmd.Gone = append(cmd.Gone, name)
		}
	}

	if k == fsm.ServerClient && len(cmd.Objects) > 0 {
		w.months = nil // the cluster has skipped those of unknown clients
	}

	isComplete := previous == nil
	if isComplete && lacks {
		isComplete, w.partial[k] = false, true
	}

	return splitReport(cmd, isComplete)
}

// reportRuns reports the summaries and months that have changed, and the time of their read.
func (w *watch) reportRuns(ctx context.Context) error {
	var tasks []command.TaskRuns
	for _, task := range w.state.objectsOf(fsm.ServerTask) {
		if sum := w.state.summaries[task.Name]; sum != nil {
			tasks = append(tasks, command.TaskRuns{Task: task.Name, Runs: *sum})
		}
	}

	months, readAt := w.results.months, w.results.readAt
	tasks, w.summaries = changedSince(w.summaries, tasks, func(t *command.TaskRuns) string { return t.Task })
	months, w.months = changedSince(w.months, months, func(m *fsm.ClientMonth) string { return m.Month + m.Client })
	if len(tasks)+len(months) == 0 && readAt.Sub(w.resultsAt) < fsm.ConfirmInterval {
		return nil
	}

	for w.resultsAt = readAt; ; {
		// The wall clock also counts the time for which this machine was suspended.
		cmd := &command.ObserveRuns{Server: w.Access.ID, Age: max(time.Since(readAt), time.Since(readAt.Round(0)))}
		cmd.Tasks, tasks = takeFitting(tasks, maxObjectBytes)
		cmd.Months, months = takeFitting(months, maxObjectBytes)
		cmd.Complete = len(tasks)+len(months) == 0

		err := w.cfg.Report(ctx, cmd)
		if err != nil || cmd.Complete {
			return err
		}
	}
}

// splitReport splits changes into parts. The first part of a complete report lists the names of all
// objects, so that the cluster drops all others. Names that don't fit are dropped as well,
// until their own part arrives.
func splitReport(cmd command.ObserveObjects, first bool) (parts []*command.ObserveObjects) {
	if !first && len(cmd.Objects)+len(cmd.Gone) == 0 {
		return nil
	}

	for objects, gone := cmd.Objects, cmd.Gone; ; cmd.Complete, cmd.Keep = false, nil {
		cmd.Objects, objects = takeFitting(objects, maxObjectBytes)
		cmd.Gone, gone = takeFitting(gone, maxObjectBytes)
		if first {
			cmd.Complete, first = true, false
			names := make([]string, len(objects))
			for i := range objects {
				names[i] = objects[i].Name
			}

			cmd.Keep, _ = takeFitting(names, maxKeptNameBytes)
		}

		if parts = append(parts, new(cmd)); len(objects)+len(gone) == 0 {
			return parts
		}
	}
}

// takeFitting takes items from the front of a list that together fit into room bytes. An item that
// is too large by itself is skipped, because it would block all others.
func takeFitting[T any](all []T, room int) (part, rest []T) {
	left := room
	for i := range all {
		data, err := table.Encode(&all[i])
		if err != nil || len(data) > room {
			continue
		}
		if left -= len(data); left < 0 {
			return part, all[i:]
		}

		part = append(part, all[i])
	}

	return part, nil
}

// differsFromReported reports whether the cluster must learn of the state. After a failed read only
// the error counts.
func (w *watch) differsFromReported(state *command.ObserveServer, readFailed bool) bool {
	if w.reported == nil || w.reported.Error != state.Error {
		return true
	}
	if readFailed {
		return false
	}

	return w.reported.Release != state.Release || !maps.Equal(w.reported.MissingCapabilities, state.MissingCapabilities)
}
