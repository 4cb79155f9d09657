package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/stall"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
	"bcm/fsm"
)

var (
	// errUnsupportedOrder is returned for a kind of order that a storage can't carry out.
	errUnsupportedOrder = errors.New("a storage cannot do this kind of order")
	errIncompleteOrder  = errors.New("the order is incomplete")
)

// Rates limit background work in bytes per second; 0 means unlimited.
type Rates struct{ Scrub, Copy int64 }

// RoleConfig configures a [Role]. Store and Grants are required; Peers is needed for copies.
type RoleConfig struct {
	Store         backend.Backend
	Grants        *Grants
	Peers         *agent.Peers
	Rates         Rates
	RightOfWay    *RightOfWay   // shared with the server
	SourceTimeout time.Duration // how long a copy waits for an unreachable source; 0 means 15 minutes
	Log           hclog.Logger

	Housekeeper *Housekeeper // deletes reclaimed copies from Store; required for a bucket
}

// Role implements the role backup-storage. Its standing order sets the grants, by which a
// [Server] serves the blobs. Other orders copy a namespace from another storage or scrub one.
type Role struct {
	cfg                         RoleConfig
	scrubThrottle, copyThrottle backend.Throttle // shared by all running orders
	// the grants last passed to Keep; used only by the goroutine that calls Keep
	lastGrants []fsm.Grant
	hasGrants  bool
}

var _ agent.Keeper = (*Role)(nil)

// New returns the role.
func New(cfg RoleConfig) *Role {
	if cfg.Log == nil {
		cfg.Log = hclog.NewNullLogger()
	}

	return &Role{
		cfg:           cfg,
		scrubThrottle: backend.NewThrottle(cfg.Rates.Scrub),
		copyThrottle:  backend.NewThrottle(cfg.Rates.Copy),
	}
}

// Name returns the role's name.
func (r *Role) Name() string { return fsm.RoleStorage }

// Do carries out a copy or a scrub.
func (r *Role) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	if o.Kind != fsm.CopyOrder && o.Kind != fsm.ScrubOrder {
		return fsm.Outcome{}, fmt.Errorf("%w: %q", errUnsupportedOrder, o.Kind)
	}
	if o.Repository == nil {
		return fsm.Outcome{}, fmt.Errorf("%w: it names no repository", errIncompleteOrder)
	}

	out, run := fsm.Outcome{}, r.doScrub
	if o.Kind == fsm.CopyOrder {
		run = r.doCopy
	}

	// Comparisons of large repositories, and throttled ones, may show no progress for a long time.
	defer stall.Of(ctx).Await(stall.Cause{Text: "it is still listing or reading the data", Planned: true})()

	report, err := run(ctx, o, &out, progress)
	r.setTotals(o.Repository.Namespace, &report)
	out.Copy = &report

	if h := r.cfg.Housekeeper; h != nil {
		h.noteWork()
	}

	return out, err
}

// setTotals sets the report's totals of a namespace.
func (r *Role) setTotals(ns string, report *fsm.CopyReport) {
	u := r.cfg.Store.Stored(ns)
	report.Blobs = int64(u.Blobs)
	report.Bytes = u.Used - u.Deleted
	report.Lost = int64(u.Lost)
	report.Result = u.Digest
}

// doScrub scrubs a namespace, or gives up its lost blobs if the order says so.
func (r *Role) doScrub(
	ctx context.Context,
	o fsm.Order,
	out *fsm.Outcome,
	progress func(fsm.Progress),
) (fsm.CopyReport, error) {
	if o.GiveUp {
		n, err := r.giveUp(ctx, o.Repository.Namespace)
		out.Stats = fsm.Stats{Deleted: n}
		return fsm.CopyReport{}, err
	}

	scrub := r.cfg.Store.Scrub
	full, samples := r.cfg.Store.(backend.FullScrubber)
	if o.Full && samples {
		scrub = full.ScrubFully
	}

	found, err := scrub(ctx, o.Repository.Namespace, o.ID, r.scrubThrottle, func(done, all backend.ScrubReport) {
		progress(scrubProgress(done, all))
	})

	out.Stats = fsm.Stats{
		Files:    found.Blobs,
		Bytes:    found.Bytes,
		Warnings: found.Damaged + found.StrayFiles,
	}

	out.Warnings = found.Problems
	return fsm.CopyReport{Found: found.Damaged}, err
}

func scrubProgress(done, all backend.ScrubReport) fsm.Progress {
	return fsm.Progress{
		Phase:      "scrub",
		Files:      done.Blobs + done.Damaged,
		Bytes:      done.Bytes,
		TotalFiles: all.Blobs,
		TotalBytes: all.Bytes,
		Errors:     done.Damaged,
	}
}

// giveUp accepts the loss of all lost blobs. Its deletion list lets the other copies do the same.
func (r *Role) giveUp(ctx context.Context, ns string) (int64, error) {
	lost := r.cfg.Store.Lost(ns)
	if err := recordDeletions(r.cfg.Store, ns, lost); err != nil {
		return 0, err
	}

	return r.cfg.Store.GiveUp(ctx, ns, lost, r.scrubThrottle)
}

// doCopy copies a namespace from another storage.
func (r *Role) doCopy(
	ctx context.Context,
	o fsm.Order,
	out *fsm.Outcome,
	progress func(fsm.Progress),
) (fsm.CopyReport, error) {
	sources := o.Repository.Storages
	if len(sources) == 0 || sources[0].ID == "" || sources[0].Address == "" || r.cfg.Peers == nil {
		return fsm.CopyReport{}, fmt.Errorf("%w: it names no storage to copy from", errIncompleteOrder)
	}

	ns := o.Repository.Namespace
	if h := r.cfg.Housekeeper; h != nil {
		end, err := h.beginCopy(ns)
		defer end()

		if err != nil {
			return fsm.CopyReport{}, err
		}
	}

	source, errSource := r.sourceClient(o, o.Deleted)
	withTrash, errTrash := r.sourceClient(o, true)
	err := cmp.Or(errSource, errTrash)
	if err != nil {
		return fsm.CopyReport{}, err
	}

	c := &copyRun{
		store:    r.cfg.Store,
		source:   source,
		order:    &o,
		ns:       ns,
		throttle: r.copyThrottle,
		way:      r.cfg.RightOfWay,
		quota:    r.cfg.Grants.quota(ns, Delete),
		progress: progress,

		sourceWithTrash: withTrash,
	}

	ctx = blob.WithFence(ctx, blob.Fence(o.Fence))
	if o.IsTurn {
		err = c.prepareTurn(ctx)
	}
	if err == nil {
		err = c.run(ctx)
	}

	left := r.cfg.Store.Lost(ns)
	if err == nil && len(c.problems) == 0 && len(left) > 0 {
		c.addProblem(ns, "the source also lacks the "+fsm.Plural(len(left), "blob")+" that this copy has lost")
	}

	out.Stats = fsm.Stats{
		Files:    c.copied.Files,
		Bytes:    c.copied.Bytes,
		NewFiles: c.copied.Files,
		NewBytes: c.copied.Bytes,
		Warnings: int64(len(c.problems)),
	}

	out.Warnings = c.problems
	out.AllTried = isAnswer(err)
	return c.report, err
}

// sourceClient returns a client for the storage from which an order copies.
func (r *Role) sourceClient(o fsm.Order, withTrash bool) (*blob.Client, error) {
	opt := blob.Options{OutageTimeout: r.cfg.SourceTimeout, Log: r.cfg.Log.With("run", o.ID), IsMove: o.IsMove}
	if withTrash {
		opt.AsOf = blob.AnyTime
	}

	source := o.Repository.Storages[0]
	addresses := []string{"https://" + source.Address}

	return blob.NewClient(r.cfg.Peers.Client(source.ID), addresses, o.Repository.Namespace, opt)
}

// isAnswer reports whether a copy has failed because the source has nothing more that it could take. After any
// other failure, it is unknown what the source has.
func isAnswer(err error) bool {
	return errors.Is(err, errSourceDamaged) ||
		errors.Is(err, contents.ErrDiverged) ||
		errors.Is(err, errOtherRepository)
}

// Keep sets or confirms the grants, the reclaims, the permits and the ownership of a bucket.
func (r *Role) Keep(o fsm.Order, at fsm.Fence) {
	if h := r.cfg.Housekeeper; h != nil {
		h.keep(o, at.Epoch)
	}

	same := func(a, b fsm.Grant) bool {
		return a.Peer == b.Peer && a.Namespace == b.Namespace && a.Quota == b.Quota &&
			a.Fence == b.Fence && a.Since == b.Since && slices.Equal(a.May, b.May)
	}
	if r.hasGrants && slices.EqualFunc(r.lastGrants, o.Grants, same) {
		r.cfg.Grants.Confirm(blob.Fence(at), time.Now())
		return
	}

	r.lastGrants, r.hasGrants = o.Grants, true
	t := Table{Version: blob.Fence(at), Quotas: map[string]int64{}}
	for _, g := range o.Grants {
		rights := rightsOf(g.May)
		h := r.cfg.Housekeeper
		if h != nil && h.store.PurgedAfter(g.Namespace, g.Since) {
			rights &= Read
		}

		t.Grants = append(t.Grants, Grant{
			Peer:      g.Peer,
			Namespace: g.Namespace,
			Rights:    rights,
			Fence:     blob.Fence(g.Fence),
		})
		if g.Quota > 0 {
			t.Quotas[g.Namespace] = g.Quota
		}
	}

	r.cfg.Grants.Set(t, time.Now())
}

// rightsOf converts permissions to rights. Unknown permissions grant nothing.
func rightsOf(may []fsm.Permission) (rights Rights) {
	for _, p := range may {
		switch p {
		case fsm.MayRead:
			rights |= Read
		case fsm.MayWrite:
			rights |= Write
		case fsm.MayDelete:
			rights |= Delete
		}
	}

	return rights
}
