package sesam

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

// trial is the writing part of a check. It changes and deletes only objects that it has created.
type trial struct {
	*checker
	name     string // of all its objects
	password string // of its user
	index    *nameIndex
	made     []*trialObject // in the order of creation
}

// trialObject is an object of a trial.
type trialObject struct {
	noun, consequence string
	resource          string
	capability        string   // of its list, if the reading part has that
	needs             []string // nouns of the objects to which it refers

	matches func(rest.Object) bool // nil if the trial's name identifies it
	create  func(context.Context) (id string, err error)
	change  func(context.Context) error // nil if it stays as it is
	holds   func(row rest.Object, changed bool) bool

	id        string
	row       rest.Object // as it was last read
	chosenID  string      // with which it was to be created
	mayExist  bool        // the server has not refused its creation
	confirmed bool        // it was read back
	mayBeGone bool        // the server has not refused its deletion
}

var errNotApplied = errors.New("the server reports success, but does not show the change")

func (k *checker) write(ctx context.Context) {
	t := &trial{
		checker: k,
		name:    "bcm-check-" + strings.ToLower(rand.Text()[:12]),
		index:   &nameIndex{usesDaoSuffix: k.usesDao},
	}

	ctx = (&rest.Meter{Timeout: callTimeout}).Watch(ctx)
	defer t.cleanUp(context.WithoutCancel(ctx))

	ctx, cancel := context.WithTimeout(ctx, phaseTimeout)
	defer cancel()

	for _, describe := range []func() *trialObject{t.location, t.client, t.schedule, t.task, t.event, t.group, t.user} {
		t.tryObject(ctx, describe())
	}

	t.tryObject(ctx, t.clientList())
	t.add("partial-task-update", "a change by bcm may reset other fields; change tasks only on the server itself",
		t.tryPartialTaskUpdate(ctx))
	t.add("disable-task", "tasks can be disabled only on the server itself", t.disableTask(ctx))
	t.tryAccess(ctx)
	t.tryChanges(ctx)
	t.add("copied-fields", "a move may stop; create such objects on the server first", t.tryCopiedFields(ctx))
}

func (t *trial) tryObject(ctx context.Context, o *trialObject) {
	t.add("write-"+o.noun, o.consequence, t.writeObject(ctx, o))
}

// lacks returns the finding for a step that needs objects which could not be written.
func (t *trial) lacks(nouns ...string) (finding, bool) {
	for _, noun := range nouns {
		if t.statusOf("write-"+noun) != sesamcheck.Works {
			return notTried("needs write-%s", noun), true
		}
	}

	return finding{}, false
}

// object returns the object with a noun, or an empty one.
func (t *trial) object(noun string) *trialObject {
	if i := slices.IndexFunc(t.made, func(o *trialObject) bool { return o.noun == noun }); i >= 0 {
		return t.made[i]
	}
	return &trialObject{}
}

// writeObject creates and changes an object, and reads both back.
func (t *trial) writeObject(ctx context.Context, o *trialObject) finding {
	if f, lacking := t.lacks(o.needs...); lacking {
		return f
	}
	if t.statusOf(o.capability) == sesamcheck.Fails { // the object might not be found again
		return notTried("needs the whole list of %s", o.capability)
	}

	switch row, err := t.find(ctx, o); {
	case err != nil:
		return failedStep("listing", err)
	case row != nil:
		return notTried("the new object has the id and the access list of a deleted one")
	}

	id, err := o.create(ctx)
	if !rest.IsDuplicate(err) {
		o.id, o.mayExist = id, mayHaveWorked(err)
		t.made = append(t.made, o)
	}

	if err = t.readBack(ctx, o, err, func(row rest.Object) bool { return o.holds(row, false) }); err != nil {
		return failedStep("creating", err)
	}
	if o.change == nil {
		return works("created and read back")
	}
	if err = t.readBack(ctx, o, o.change(ctx), func(row rest.Object) bool { return o.holds(row, true) }); err != nil {
		return failedStep("changing", err)
	}

	return works("created, changed and read back")
}

// mayHaveWorked reports whether a write has succeeded, or its outcome is unknown.
func mayHaveWorked(err error) bool {
	refusal, refused := errors.AsType[*rest.Refusal](err)
	return (!refused || refusal.Status >= 500) && !isLack(err) && !rest.IsNotFound(err)
}

func failedStep(step string, err error) finding {
	f := failure(err)
	f.Detail = step + ": " + f.Detail
	return f
}

// readBack returns the error of a write, or an error if the object doesn't show its effect.
func (t *trial) readBack(ctx context.Context, o *trialObject, written error, holds func(rest.Object) bool) error {
	if written != nil {
		return written
	}

	row, err := t.find(ctx, o)
	if err == nil && (row == nil || !holds(row)) {
		return errNotApplied
	}

	return err
}

// find returns the row of an object, or nil, and notes its id. Only such an id is used for changes.
func (t *trial) find(ctx context.Context, o *trialObject) (found rest.Object, err error) {
	matches := o.matches
	if matches == nil {
		matches = func(row rest.Object) bool { return row.Text("name") == t.name }
	}

	visit := func(row rest.Object) {
		if matches(row) {
			found, o.row = row, row
			o.id, o.confirmed = row.Text(keyMember(o.resource)), true
		}
	}

	err = forEachOf(ctx, t.Client, o.resource, visit)
	if err == nil && found == nil && plainID.MatchString(o.id) { // the list may be capped
		one, _ := t.Get(ctx, rest.PathV2+o.resource+"/"+o.id) // servers differ in their errors for a missing object
		visit(one.Object())
	}
	if found != nil && !plainID.MatchString(o.id) {
		return nil, errNotUnderstood
	}

	return found, err
}

// cleanUp deletes the objects, newest first. An object stays while a leftover refers to it, because the server would
// give its id, and with that its rights, to the next one.
func (t *trial) cleanUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, phaseTimeout)
	defer cancel()

	var needed []string
	var errs []error
	for _, o := range slices.Backward(t.made) {
		if !slices.Contains(needed, o.noun) {
			err := t.remove(ctx, o)
			if err != nil { // the answer may have been lost
				err = t.remove(ctx, o)
			}
			if err == nil {
				continue
			}

			errs = append(errs, fmt.Errorf("%s: %w", o.noun, err))
		}

		needed = append(needed, o.needs...)
		t.report.Leftovers = append(t.report.Leftovers, o.noun+" "+t.name)
	}

	f := works("no object named %s is left", t.name)
	if len(errs) > 0 {
		f = failure(errors.Join(errs...))
	}

	t.add("clean-up", "delete these on the server, if they exist: "+strings.Join(t.report.Leftovers, ", "), f)
}

// remove returns nil if an object is known to be gone.
func (t *trial) remove(ctx context.Context, o *trialObject) error {
	switch row, err := t.find(ctx, o); {
	case err != nil:
		return err
	case row == nil && o.mayExist && !o.confirmed:
		return errors.New("it is not listed, but may have been created")
	case row == nil && o.confirmed && !o.mayBeGone: // deleting it unseen could hit another object with its id
		return errors.New("it is no longer listed, although the check has not deleted it")
	case row == nil:
		return nil
	}

	err := deleteObject(ctx, t.Client, o.resource, o.id)
	if o.mayBeGone = mayHaveWorked(err); err != nil {
		return err
	}

	row, err := t.find(ctx, o)
	if row != nil {
		o.mayBeGone = false
		return errNotApplied
	}

	return err
}

var (
	trialName = regexp.MustCompile(`^(clients/)?bcm-check-[a-z2-7]{12}(` + renamedSuffix + `| #\d+)?$`)
	plainID   = regexp.MustCompile(`^\d+$|` + trialName.String())
)

// seenTrials has the times at which a monitor first saw the names of trials.
type seenTrials map[string]time.Time

// without leaves out the objects of running trials, which the cluster would disable, adopt or raise alerts about.
// Leftovers appear like other objects once a check must have ended.
func (s seenTrials) without(all []fsm.Observed) []fsm.Observed {
	isRunning := func(o fsm.Observed) bool {
		if !trialName.MatchString(o.Name) {
			return false
		}
		if s[o.Name].IsZero() {
			s[o.Name] = time.Now()
		}

		return time.Since(s[o.Name]) < 2*phaseTimeout
	}

	if !slices.ContainsFunc(all, isRunning) {
		return all
	}

	return slices.DeleteFunc(slices.Clone(all), isRunning)
}
