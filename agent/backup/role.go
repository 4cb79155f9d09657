package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/backup/bottleneck"
	"bcm/agent/backup/layout"
	"bcm/agent/stall"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/panics"
	"bcm/pki"
)

var (
	errUnknownKind     = errors.New("a backup manager can't execute this kind of order")
	errIncompleteOrder = errors.New("the order is incomplete")
)

// Config configures the role. All fields except the directories are required.
type Config struct {
	Role     string // backup-manager by default; backup-client for a client's own agent
	Node     string // this node's name, for messages
	Engine   Engine
	Identity *pki.Holder // of this node
	CacheDir string
	Scratch  string  // directory in which restore drills make their folders; empty disables drills
	Recheck  float64 // percentage of the unchanged files that each backup reads again
	Log      hclog.Logger

	RestoreFolders []string // where confined restores may write; see [Confinement]
	RestoreRecords string   // directory for what they have created; see [NewFolders]
	DrillChecks    bool     // whether drills may run the checks of tasks
}

// Role implements the roles backup-manager and backup-client of an agent.
type Role struct {
	name           string
	node           string
	engine         Engine
	identity       *pki.Holder
	connector      Connector
	scratchDir     string
	recheckPercent float64
	log            hclog.Logger

	restoreFolders []string
	restoreRecords string
	runsChecks     bool
}

var _ agent.MessagingRole = (*Role)(nil)

// New returns the role and removes what its earlier drills left in the scratch directory.
func New(cfg Config) *Role {
	r := &Role{
		name:           cmp.Or(cfg.Role, fsm.RoleBackupManager),
		node:           cfg.Node,
		engine:         cfg.Engine,
		identity:       cfg.Identity,
		connector:      NewConnector(cfg.Identity, cfg.CacheDir),
		scratchDir:     cfg.Scratch,
		recheckPercent: cfg.Recheck,
		log:            cfg.Log,
		runsChecks:     cfg.DrillChecks,
		restoreFolders: cfg.RestoreFolders,
		restoreRecords: cfg.RestoreRecords,
	}

	if r.scratchDir != "" {
		r.removeDrillLeftovers()
	}

	return r
}

// Name returns the name of the role.
func (r *Role) Name() string { return r.name }

// Do executes an order on this node alone.
func (r *Role) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	return r.DoWithMessenger(ctx, o, progress, nil)
}

// DoWithMessenger executes an order, together with other nodes if the order allows that.
func (r *Role) DoWithMessenger(
	ctx context.Context, o fsm.Order, progress func(fsm.Progress), messenger agent.Messenger,
) (fsm.Outcome, error) {
	execute := r.executor(o.Kind, messenger)
	if execute == nil {
		return fsm.Outcome{}, fmt.Errorf("%w: %q", errUnknownKind, o.Kind)
	}
	if o.Repository == nil {
		return fsm.Outcome{}, fmt.Errorf("%w: no repository", errIncompleteOrder)
	}

	repo, err := r.connector.Repo(*o.Repository)
	if err != nil {
		return fsm.Outcome{}, err
	}

	repo.Fence = o.Fence
	repo.Key.Report = messagingRole{r, messenger}.keyReporter(o)
	if messenger != nil {
		repo.Volumes = r.connector.newestVolumes(messenger, o)
	}

	if o.Kind != fsm.PartsOrder { // a reader may be idle
		defer stall.Of(ctx).Await(engineCause(o.Kind))()
	}

	out, err := execute(ctx, repo, o, func(e Event) { progress(progressOf(e)) })

	// A storage refuses all nodes while the clocks jump. That says nothing about the backups, and the next
	// regular check may be weeks away.
	isCheck := o.Kind == fsm.DrillOrder || o.Kind == fsm.VerifyOrder
	if isCheck && errors.Is(err, ErrForbidden) {
		err = fmt.Errorf("%w: %w", agent.ErrTryAgain, err)
	}

	return out, WithNodeName(err, r.node)
}

// executor executes one kind of order.
type executor func(context.Context, Repo, fsm.Order, Events) (fsm.Outcome, error)

// executor returns the executor for a kind of order, nil if there is none.
func (r *Role) executor(kind fsm.OrderKind, messenger agent.Messenger) executor {
	messaging := messagingRole{r, messenger}

	return map[fsm.OrderKind]executor{
		fsm.BackupOrder:  messaging.backup,
		fsm.RestoreOrder: messaging.restore,
		fsm.VerifyOrder:  messaging.verify,
		fsm.PartsOrder:   messaging.readParts,
		fsm.ForgetOrder:  r.forget,
		fsm.PruneOrder:   r.prune,
		fsm.DrillOrder:   r.drill,
	}[kind]
}

// backup runs the task's hooks and makes a backup between them.
func (r messagingRole) backup(ctx context.Context, repo Repo, o fsm.Order, ev Events) (fsm.Outcome, error) {
	ctx, release := leaveIfSourceHangs(ctx, o)
	defer release()

	h := hooksOf(o)
	watched, stopWatch := bottleneck.Start(ctx)
	out, all, err := r.prepareAndStore(watched, repo, h, ev)
	cause := context.Cause(ctx)
	if err != nil && errors.Is(cause, agent.ErrStalled) {
		err = cause
	}

	if failure := r.describe(ctx, repo, o, &out); failure != nil {
		r.warningLogger(o)(*failure)
		all = append(all, *failure)
	}
	for _, w := range h.after(ctx, &out, err) {
		r.warningLogger(o)(w)
		all = append(all, w)
	}

	out.Times = stopWatch()
	r.attachWarnings(&out, all)
	return out, err
}

// runtimeGrace is how long a backup may exceed the maximum runtime of its task. The managers stop
// it earlier, unless the node is cut off from them.
const runtimeGrace = 10 * time.Second

// prepareAndStore runs the command before the backup, and then the backup. A panic becomes an
// error, so that the command after the backup still runs.
func (r messagingRole) prepareAndStore(
	ctx context.Context, repo Repo, h *hooks, ev Events,
) (out fsm.Outcome, all []Warning, err error) {
	defer panics.Recover(func(caught error) { err = caught })

	limit := h.options.MaxRuntime
	tooLong := fmt.Errorf("stopped: it took longer than %s, the most that its task allows", limit)
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit+runtimeGrace, tooLong)
		defer cancel()
	}

	if err = h.before(ctx); err == nil {
		out, all, err = r.store(ctx, repo, h.order, ev)
	}
	if err != nil && errors.Is(context.Cause(ctx), tooLong) {
		err = tooLong
	}

	return out, all, err
}

// store makes a backup. It creates the repository if there has never been one.
func (r messagingRole) store(ctx context.Context, repo Repo, o fsm.Order, ev Events) (fsm.Outcome, []Warning, error) {
	if o.Source == nil {
		return fsm.Outcome{}, nil, fmt.Errorf("%w: no source", errIncompleteOrder)
	}

	opt := r.backupOptions(o)
	if o.AsksToCopy && r.messenger != nil {
		opt.BeginCopy = func(ctx context.Context) error {
			return r.messenger.Report(ctx, &command.BeginCopy{ID: o.ID, Attempt: o.Attempt})
		}
	}
	if o.Options != nil {
		var err error
		if opt.Throttle, err = NewThrottle(o.Options.Bandwidth); err != nil {
			return fsm.Outcome{}, nil, err
		}
	}

	if o.TakenAt != 0 {
		opt.Taken = o.TakenAt.Time()
	} else if r.readsOwnRoot(o.Source) {
		opt.Layout = layout.Describe(ctx)
	}

	defer stall.Of(ctx).Await(sourceCause(o.Source))()

	shares, err := proveShares(ctx, o)
	if err != nil {
		return fsm.Outcome{}, nil, err
	}

	division, endParts := r.divide(ctx, o)
	defer endParts()

	opt.Division = division
	snap, err := r.engine.Backup(ctx, repo, *o.Source, opt, ev)
	if errors.Is(err, ErrNoRepository) {
		if repo, err = r.create(ctx, repo, o, ev); err == nil {
			snap, err = r.engine.Backup(ctx, repo, *o.Source, opt, ev)
		}
	}

	out := fsm.Outcome{
		Stats: fsm.Stats{
			Files:    snap.Files,
			Bytes:    snap.Bytes,
			NewFiles: snap.NewFiles,
			NewBytes: snap.NewBytes,
			Warnings: snap.WarningCount,
		},
		Warnings:     warningTexts(snap.Warnings),
		Missing:      snap.MissingPaths,
		Log:          snap.Notes,
		Sizes:        snap.Sizes,
		Screening:    snap.Screening,
		Omissions:    snap.Omissions,
		Shares:       shares,
		Links:        snap.Followed,
		LinkEvidence: snap.Followed.WithoutEvidence(),
		Promotion:    snap.Promotion,
	}
	if err == nil {
		out.Snapshot, out.Cursor = string(snap.ID), snap.Cursor
		out.Disks = disksOf(o.Source, &snap)
		out.Proved = !o.Repository.Refilling // what comes back from the copy may hide the backup's indexes
	}

	for _, s := range opt.Layout {
		if s.Error != "" {
			out.Log = append(out.Log, "the layout of the disks lacks "+s.Command+": "+s.Error)
		}
	}

	return out, snap.Warnings, withWayOut(err, o.Client)
}

// readsOwnRoot reports whether a source is this machine. On a backup manager, a folder that is stored as / may be
// the disk of another one.
func (r *Role) readsOwnRoot(s *fsm.Source) bool {
	return slices.Contains(s.Origins(), "/") && (r.name == fsm.RoleClient || slices.Contains(s.Paths, "/"))
}

// forget deletes snapshots from the repository. It succeeds if they don't exist. A
// missing repository is an error if the cluster knows backups in it.
func (r *Role) forget(ctx context.Context, repo Repo, o fsm.Order, _ Events) (fsm.Outcome, error) {
	if o.Snapshot == "" {
		return fsm.Outcome{}, fmt.Errorf("%w: no snapshot to forget", errIncompleteOrder)
	}

	ids := []SnapshotID{SnapshotID(o.Snapshot)}
	for _, id := range o.MoreSnapshots {
		ids = append(ids, SnapshotID(id))
	}

	_, err := r.engine.Forget(ctx, repo, ids...)
	if errors.Is(err, ErrNoRepository) && !repo.Key.HasBackups {
		r.log.Warn("nothing to forget: there is no repository", "namespace", repo.Namespace, "run", o.ID)
		return fsm.Outcome{}, nil
	}

	return fsm.Outcome{}, err
}

// prune deletes the data that no snapshot uses any more. A missing repository is an error if the
// cluster knows backups in it.
func (r *Role) prune(ctx context.Context, repo Repo, o fsm.Order, ev Events) (fsm.Outcome, error) {
	// A manager of 0.13.0 sends this list in place of Known until it has learnt of this node's upgrade.
	if len(o.Expected) > 0 {
		return fsm.Outcome{}, fmt.Errorf("%w: it doesn't say which backups to keep", errIncompleteOrder)
	}

	repo.KeepMoved, repo.MaxMoved = o.KeepMoved, o.MaxMoved
	if o.Repair {
		return fsm.Outcome{}, r.engine.Mend(ctx, repo, orderLease{ctx}, o.GiveUp, o.Known...)
	}

	repo.Exclusive = o.Exclusive
	stats, err := r.engine.Prune(ctx, repo, orderLease{ctx}, ev, o.Known...)
	if errors.Is(err, ErrCorrupt) && len(o.Binned) > 0 {
		err = fmt.Errorf("%w; if you have deleted damaged backups, run bcm backup empty-bin for them", err)
	}
	if errors.Is(err, ErrNoRepository) && !repo.Key.HasBackups {
		r.log.Warn("nothing to prune: there is no repository", "namespace", repo.Namespace, "run", o.ID)
		err = nil
	}

	return pruneOutcome(stats), err
}

// orderLease is the lease for deletions during an order. It is valid until the order's context
// ends. If the order was withdrawn and this node hasn't heard of it yet, the storage still
// refuses deletions: it accepts them only from the node that has the current order.
type orderLease struct{ order context.Context }

// Check returns an error when the order has ended.
func (l orderLease) Check() error {
	if l.order.Err() != nil {
		return fmt.Errorf("%w: %w", ErrLeaseLost, context.Cause(l.order))
	}
	return nil
}

func progressOf(e Event) fsm.Progress {
	return fsm.Progress{
		Phase:      e.Phase,
		Files:      e.Files,
		Bytes:      e.Bytes,
		TotalFiles: e.TotalFiles,
		TotalBytes: e.TotalBytes,
		Uploaded:   e.Uploaded,
		Errors:     int64(e.Errors),
		Item:       strings.ToValidUTF8(e.Item, "\uFFFD"),
	}
}
