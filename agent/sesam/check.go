package sesam

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

// Limits of a check.
const (
	phaseTimeout  = 50 * time.Second // for each of reading, writing and cleaning up
	callTimeout   = 20 * time.Second // so that a hanging call leaves time for others
	maxCheckBytes = 10_000_000       // of reading; the server may send as much again into buffers

	// MaxCheckTime is the longest duration of a check without a backup.
	MaxCheckTime = 3*phaseTimeout + time.Minute
)

// CheckOptions says what a check does besides reading.
type CheckOptions struct {
	Write    bool               // create, change and delete objects of its own
	Backup   string             // task to run
	Progress func(fsm.Progress) // of that run
	Others   []*rest.Client     // servers of the grid that may be the same one
}

type finding = sesamcheck.CheckedFeature

// checker holds the state of one check.
type checker struct {
	*rest.Client
	report    sesamcheck.ServerCheck
	state     *serverState
	bytesLeft int64

	login      rest.Meter
	taskGroups map[string]bool
	results    resultSample
	aclValues  tally // readable ones
	secrets    tally // credentials that hide theirs
	usesDao    bool  // see [daoSuffix]
}

// Check finds out which features work with the server of a new client, and closes the client. Without options it logs
// in once and changes nothing.
func Check(ctx context.Context, c *rest.Client, o CheckOptions) sesamcheck.ServerCheck {
	defer logOut(ctx, c)

	k := &checker{
		Client:     c,
		state:      newServerState(),
		bytesLeft:  maxCheckBytes,
		taskGroups: make(map[string]bool),
	}
	if !k.read(ctx) {
		return k.report
	}

	if o.Write {
		k.write(ctx)
	} else {
		k.add("writing", "", notTried("only with --write"))
	}

	if o.Backup != "" {
		k.report.Features = append(k.report.Features, k.backUp(ctx, o))
	} else {
		k.add("backup", "", notTried("only with --backup TASK"))
	}

	if len(o.Others) > 0 {
		k.checkIdentity(ctx, o.Others)
	}

	return k.report
}

var loginFeature = feature{"login", "bcm can't use the server", (*checker).checkLogin, nil}

// FailedLogin returns the report for a server that can't be reached.
func FailedLogin(err error) sesamcheck.ServerCheck {
	var k checker
	k.add(loginFeature.name, loginFeature.consequence, failure(err))
	return k.report
}

// logOut closes a client, also after the check was cancelled.
func logOut(ctx context.Context, c *rest.Client) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout)
	defer cancel()
	c.Close(ctx)
}

// read runs the reading part, and reports whether the login works.
func (k *checker) read(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, phaseTimeout)
	defer cancel()

	k.LoginOnce = true
	defer func() { k.LoginOnce = false }() // an expired session must not prevent the clean-up

	k.try(ctx, loginFeature)
	if k.statusOf(loginFeature.name) != sesamcheck.Works {
		return false
	}

	for _, f := range slices.Concat(serverFeatures, listFeatures(), contentFeatures, resultFeatures) {
		k.try(ctx, f)
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		k.add("speed", "the check is incomplete; repeat it when the server is less busy",
			fails("reading did not end within %v", phaseTimeout))
	}

	return true
}

// feature is a line of the reading part.
type feature struct {
	name, consequence string
	check             func(*checker, context.Context) finding
	needs             []string // capabilities
}

// try checks a feature with a meter of its own.
func (k *checker) try(ctx context.Context, f feature) {
	for _, needed := range f.needs {
		if k.state.missingCapabilities[needed] != "" {
			k.add(f.name, "", notTried("needs the whole list of %s", needed))
			return
		}
	}

	meter := &rest.Meter{MaxBytes: max(1, k.bytesLeft*9/10), Timeout: callTimeout} // a long list leaves some for others
	found := f.check(k, meter.Watch(ctx))
	if found.Error != "" && ctx.Err() != nil {
		found = notTried("the check has run out of time")
	} else if found.Error != "" && meter.Status >= 300 {
		found.Detail += fmt.Sprintf(" (status %d)", meter.Status)
	}

	k.bytesLeft -= meter.Bytes
	k.add(f.name, f.consequence, found)
}

func (k *checker) add(name, consequence string, f finding) {
	f.Name = name
	if f.Status == sesamcheck.Fails {
		f.Consequence = consequence
	}

	k.report.Features = append(k.report.Features, f)
}

// statusOf returns the status of a feature, or "" if the report doesn't have it.
func (k *checker) statusOf(name string) string {
	for _, f := range k.report.Features {
		if f.Name == name {
			return f.Status
		}
	}

	return ""
}

// checkIdentity reports only a failure, because it can't prove that two servers differ.
func (k *checker) checkIdentity(ctx context.Context, others []*rest.Client) {
	if name := k.SameServer(ctx, others); name != "" {
		f := fails("the grid has this server twice, under two addresses")
		f.Error = "it is also " + name
		k.add("identity", "its clients and alerts count twice; remove one of the two nodes", f)
	}
}

func (k *checker) backUp(ctx context.Context, o CheckOptions) finding {
	started, err := startBackup(ctx, k.Client, &fsm.Launch{Task: o.Backup, Level: fsm.Full})
	if err != nil {
		return CheckedBackup(fsm.Failed, err.Error())
	}

	result, err := awaitBackup(ctx, k.Client, started, followInterval, func(p fsm.Progress) {
		p.Phase = string(stateOf(p.Phase))
		o.Progress(p)
	})
	if err != nil {
		return CheckedBackup(fsm.Failed, err.Error())
	}

	outcome := launchOutcome(result)
	return CheckedBackup(outcome.Status, outcome.Error)
}

// CheckedBackup returns the line of a report for a run that has ended.
func CheckedBackup(status fsm.Status, message string) sesamcheck.CheckedFeature {
	f := judge(isGood(status), "status of a full backup: %s", status)
	f.Name, f.Error = "backup", message
	if !isGood(status) {
		f.Consequence = "bcm server run does not back this task up"
	}

	return f
}

// The details of findings must not quote the server: its texts may name hosts or people.

func works(detail string, args ...any) finding {
	return finding{Status: sesamcheck.Works, Detail: fmt.Sprintf(detail, args...)}
}

func fails(detail string, args ...any) finding {
	return finding{Status: sesamcheck.Fails, Detail: fmt.Sprintf(detail, args...)}
}

func notTried(detail string, args ...any) finding {
	return finding{Status: sesamcheck.NotTried, Detail: fmt.Sprintf(detail, args...)}
}

func judge(ok bool, detail string, args ...any) finding {
	if ok {
		return works(detail, args...)
	}
	return fails(detail, args...)
}

// failure returns the finding for an error. Its detail has only the kind of the error.
func failure(err error) finding {
	if errors.Is(err, rest.ErrMaxBytes) {
		return notTried("the response is too long for a check")
	}

	kinds := []error{
		rest.ErrUnreachable, rest.ErrFingerprint, rest.ErrLogin, rest.ErrDenied, rest.ErrProtocol, rest.ErrUnsupported,
		errNotUnderstood, errNotApplied,
	}

	f := fails("the response can't be used")
	if i := slices.IndexFunc(kinds, func(kind error) bool { return errors.Is(err, kind) }); i >= 0 {
		f.Detail = kinds[i].Error()
	} else if _, ok := errors.AsType[*rest.Refusal](err); ok {
		f.Detail = "the server refused the request"
	}

	f.Error = fsm.Truncate(err.Error(), fsm.MaxMessage)
	return f
}

// tally counts how many things have a property.
type tally struct{ good, seen int }

func (t *tally) count(good bool) {
	t.seen++
	if good {
		t.good++
	}
}

// Shares in percent for [tally.judge]. Real servers have some odd rows, while a wrong guess spoils nearly all.
const (
	needAll  = 100
	needMost = 75
)

func (t *tally) judge(percent int, things, property string) finding {
	if t.seen == 0 {
		return notTried("no %s were seen", things)
	}
	return judge(100*t.good >= percent*t.seen, "%d of %d %s %s", t.good, t.seen, things, property)
}
