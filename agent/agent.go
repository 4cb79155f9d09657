package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// Causes for which the context of [Role.Do] is cancelled.
var (
	// ErrCancelled means that a user cancelled the run.
	ErrCancelled = errors.New("cancelled")
	// ErrWithdrawn means that the run is no longer assigned to this node.
	ErrWithdrawn = errors.New("the order was withdrawn")
	// ErrStalled means that the run makes no progress here, and another node should try.
	ErrStalled = fsm.WithCause(fsm.CauseStall, errors.New(fsm.StalledReason))
	// ErrTryAgain means that the attempt could not do its work, but a later one may.
	ErrTryAgain = errors.New("it could not run")
	// ErrStopping means that the agent is shutting down.
	ErrStopping = fsm.WithCause(fsm.CauseShutdown, errors.New(fsm.AgentStopped))
)

// ErrRestart says that the node starts again at once. If it is the cause that ends the context of [Agent.Run], the
// node doesn't sign off.
var ErrRestart = errors.New("the node starts again")

// ErrJournal is wrapped by the error of an agent that has stopped because it couldn't write its journal.
var ErrJournal = errors.New("the agent can't record its runs")

// Config configures an agent. The fields from Facts on are optional.
type Config struct {
	Node    string // id of the node
	Dir     string // directory of the journal; used by this agent only
	Cluster Cluster
	Roles   []Role
	Log     hclog.Logger

	// Facts, when set, returns the node's current version, capacity and so on. The agent
	// reports them when they change.
	Facts func() command.ReportNode
	// FactsChanged, when set, makes the agent compare the facts at once.
	FactsChanged <-chan struct{}
	// FactsAccepted, when set, is called each time that the cluster has applied a report of the facts.
	// They are then also reported at shutdown.
	FactsAccepted func()
	// StorageDir, when set, is where a storage notes the newest state that it has seen.
	StorageDir string
	// Machine is recorded in each backup.
	Machine fsm.Machine
	// ListFolder, when set, lists a folder of this host for people who choose what to back up.
	// It must return soon after ctx ends.
	ListFolder func(ctx context.Context, path string) fsm.FolderListing
	// Prober, when set, tries the addresses of storages for the managers.
	Prober *Prober
	// Gossip, when set, gets the keys of the gossip ring with each answer of a manager. It must not block.
	Gossip func(*fsm.GossipAccess)

	// Identity, when set, follows the rotations of the CA.
	Identity *Identity
	// RetryMax is the longest pause between failed requests for orders. The default is three
	// seconds.
	RetryMax time.Duration
	// Leave makes the agent report that the node is leaving when it shuts down.
	Leave bool
}

// Pauses and time limits of the agent's loops.
const (
	minRetry             = 100 * time.Millisecond // after the first failed request for orders
	maxRetry             = 3 * time.Second        // between failed requests, see [Config]
	pollTimeout          = time.Minute            // for one request for orders, including all managers that it tries
	ignoreOlderOrdersFor = time.Minute            // how long answers older than the newest one are ignored
	repeatResultAfter    = 15 * time.Second       // when to repeat a result whose order the cluster still sends
	compactEvery         = 24 * time.Hour
	stopGrace            = 10 * time.Second // for roles to stop
	cleanupGrace         = time.Minute      // additional time for the cleanups of roles
	lastReportsGrace     = 5 * time.Second  // for the last reports
)

// Agent runs the orders of one node.
type Agent struct {
	cfg       Config
	roles     map[string]Role
	log       hclog.Logger
	outbox    *outbox
	progress  *progressReporter
	startedAt time.Time

	// Only pollOrders uses the next two fields. An "answer" is a manager's response to a request
	// for orders.
	standingOrders     map[string]fsm.Order // standing orders of the last answer, without their content
	seenFolderRequests map[string]bool      // requests for folders in the last answer, by id

	reconcileMu sync.Mutex // held while attempts are started; locked before mu

	mu             sync.Mutex
	journal        *journal
	jobs           map[string]*job // running attempts by run id
	newestOrders   fsm.Orders      // the newest answer that was accepted
	newestOrdersAt time.Time       // when newestOrders arrived
	journalErr     chan error      // receives the first journal write error
}

// New opens the journal and returns an agent. Attempts that an earlier process left unfinished
// are recorded as interrupted.
func New(cfg Config) (*Agent, error) {
	cfg.RetryMax = cmp.Or(cfg.RetryMax, maxRetry)
	a := &Agent{
		cfg:        cfg,
		roles:      make(map[string]Role),
		log:        cfg.Log,
		startedAt:  time.Now(),
		jobs:       make(map[string]*job),
		journalErr: make(chan error, 1),
	}

	for _, r := range cfg.Roles {
		if a.roles[r.Name()] != nil {
			return nil, fmt.Errorf("role %s is configured twice", r.Name())
		}
		a.roles[r.Name()] = r
	}

	a.progress = newProgressReporter(cfg.Cluster, cfg.Node, cfg.Log)
	a.outbox = newOutbox(a.deliver, cfg.Log)
	j, err := openJournal(filepath.Clean(cfg.Dir), time.Now())
	if err != nil {
		return nil, err
	}

	a.journal = j
	for _, leftover := range j.filter(func(at *attempt) bool { return at.Event == eventStarted }) {
		if a.cleanerOf(leftover) != nil {
			continue // Run records the attempt after its cleanup
		}

		a.log.Warn("run interrupted by the end of the agent", "run", leftover.ID, "attempt", leftover.Number)
		err := j.write(record{
			Event:   eventInterrupted,
			At:      table.At(time.Now()),
			ID:      leftover.ID,
			Attempt: leftover.Number,
			Reason:  errAgentEnded.Error(),
		})
		if err != nil {
			return nil, errors.Join(err, j.close())
		}
	}

	return a, nil
}

// Run works until ctx ends, then stops the running roles, reports their results and, if
// configured, that the node is leaving. It returns an error if the journal can't be written,
// because the node could then repeat or lose work.
func (a *Agent) Run(ctx context.Context) error {
	workCtx, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)

	reportCtx, endReporting := context.WithCancel(context.WithoutCancel(ctx))
	defer endReporting()

	for _, leftover := range a.unreported() { // attempts of earlier processes; new ones report themselves
		a.outbox.addResult(reportCtx, leftover)
	}

	a.resumeCleanups(workCtx, reportCtx)
	var loops errgroup.Group
	loopCtx, stopLoops := context.WithCancel(ctx)
	defer stopLoops()

	loops.Go(func() error { return a.pollOrders(loopCtx, workCtx, reportCtx) })
	loops.Go(func() error { return a.progress.run(loopCtx) })
	loops.Go(func() error { return a.reportFacts(loopCtx) })
	loops.Go(func() error { return a.compactJournal(loopCtx) })

	var err error
	select {
	case <-ctx.Done():
	case err = <-a.journalErr:
	}

	stopLoops()
	err = errors.Join(err, loops.Wait())
	a.reconcileMu.Lock()
	stop(ErrStopping)
	a.reconcileMu.Unlock()
	a.awaitJobs()

	if err == nil {
		a.sendLastReports(context.WithoutCancel(ctx), a.cfg.Leave && !errors.Is(context.Cause(ctx), ErrRestart))
	}

	endReporting()
	a.outbox.wait()
	a.mu.Lock()
	defer a.mu.Unlock()

	return errors.Join(err, a.journal.close())
}

// pollOrders requests the node's orders until ctx ends, and acts on them. The runs that it starts
// use workCtx, and their reports use reportCtx; both outlive ctx during a shutdown.
func (a *Agent) pollOrders(ctx, workCtx, reportCtx context.Context) error {
	var requests sync.WaitGroup
	defer requests.Wait()

	history := openWitness(a)
	defer history.close()

	var knownVersion uint64
	var lost outage
	for ctx.Err() == nil {
		orders, err := a.requestOrders(ctx, knownVersion)
		if err != nil {
			if history.active() {
				knownVersion = 0 // the next answer must not wait for a change
			}

			if a.cfg.Identity != nil {
				a.cfg.Identity.NoticeError(err)
			}

			a.backOff(ctx, &lost, err)
			continue
		}

		if lost.failures > 0 {
			a.log.Info("a manager answers again")
		}

		history.observe(ctx, &orders, lost.failures > 0)
		lost, knownVersion = outage{}, orders.Version
		a.listFolders(ctx, &requests, orders.Folders)
		a.probeStorages(ctx, &requests, orders.Probes)
		if a.cfg.Gossip != nil {
			a.cfg.Gossip(orders.Gossip)
		}
		if a.cfg.Identity != nil {
			a.cfg.Identity.Want(orders.Trust)
		}

		a.reconcile(workCtx, reportCtx, orders)
	}

	return nil
}

// compactJournal removes old runs from the journal from time to time.
func (a *Agent) compactJournal(ctx context.Context) error {
	for backoff.Sleep(ctx, compactEvery) == nil {
		a.mu.Lock()
		err := a.journal.compact(time.Now())
		a.mu.Unlock()

		if err != nil {
			a.fail(err)
			return nil
		}
	}

	return nil
}

// writeJournal writes to the journal. If that fails, the agent stops.
func (a *Agent) writeJournal(records ...record) error {
	a.mu.Lock()
	defer a.mu.Unlock()

	now := table.At(time.Now())
	for i := range records {
		records[i].At = now
	}

	err := a.journal.write(records...)
	if err != nil {
		a.fail(err)
	}

	return err
}

func (a *Agent) fail(err error) {
	select {
	case a.journalErr <- fmt.Errorf("%w: %w", ErrJournal, err):
	default: // only the first error is reported
	}
}

// awaitJobs waits for the roles to return, for a limited time. If one hangs, the next process
// finds its attempt unfinished in the journal.
func (a *Agent) awaitJobs() {
	jobs, grace := a.runningJobs(), stopGrace
	if slices.ContainsFunc(jobs, func(j *job) bool { return j.hasCleanup }) {
		a.log.Info("waiting for the commands after backups")
		grace += cleanupGrace
	}

	limit := time.NewTimer(grace)
	defer limit.Stop()

	for _, j := range jobs {
		select {
		case <-j.done:
		case <-limit.C:
			a.log.Error("role did not stop in time", "run", j.order.ID, "kind", j.order.Kind)
			return
		}
	}
}

// sendLastReports waits briefly for the last reports, then reports that the node is leaving.
func (a *Agent) sendLastReports(ctx context.Context, leave bool) {
	ctx, cancel := context.WithTimeout(ctx, lastReportsGrace)
	defer cancel()

	a.outbox.drain(ctx)
	a.reportUnfinishedCleanups(ctx)
	if a.cfg.FactsAccepted != nil {
		a.sendFacts(ctx, a.cfg.Facts())
	}
	if !leave {
		return
	}
	if err := a.cfg.Cluster.Report(ctx, a.cfg.Node, &command.LeaveNode{ID: a.cfg.Node}); err != nil {
		a.log.Warn("could not report that the node is leaving", "error", err)
	}
}

// jitter returns a random duration between 0.5 d and 1.5 d, so that nodes that lost the same
// manager don't all reconnect at the same moment.
func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d)
}
