package agentapi

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/program"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// Config is what the API needs from the manager.
type Config struct {
	Cluster          Cluster
	Issuer           Issuer
	LateRenewalLimit time.Duration    // how long an expired certificate can still be renewed; 0 for no limit
	Program          *program.Program // for updates
	Log              hclog.Logger

	// Applied is called with each change that an agent has reported, for the metrics.
	Applied func(cmd fsm.Command, err error, took time.Duration)
}

// Cluster gives agents access to the cluster: to its state, their orders and their reports.
type Cluster interface {
	// Apply makes one change and returns when View shows it.
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
	// View returns the state, as fresh as f demands.
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	// Orders returns what a node should do, as soon as its version differs from after, and at the
	// latest after wait.
	Orders(ctx context.Context, node string, after uint64, wait time.Duration) (fsm.Orders, error)
	// Seen records that a node has called.
	Seen(node string)
	// SetProgress records the progress of runs.
	SetProgress(progress []fsm.Progress)
	// RecordDiskFault records what a node reports about its disks.
	RecordDiskFault(node, fault string)
	// RecordProbe records whether a node could connect to a storage.
	RecordProbe(node string, p fsm.AddressProbe)
	// AnswerFolder delivers a node's answer to the manager that waits for it.
	AnswerFolder(ctx context.Context, node string, a fsm.FolderAnswer) error
}

// API serves agents. It is safe for concurrent use.
type API struct {
	Config
	clientChanges chan struct{} // semaphore; other changes never wait behind more than these
}

const maxClientChanges = 128

// New returns the API.
func New(cfg Config) *API { return &API{cfg, make(chan struct{}, maxClientChanges)} }

// Handler returns the handler for all calls of agents. Requests must have the state of their TLS
// connection.
func (a *API) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/agent/orders", a.orders)
	mux.Handle("POST /v1/agent/report", handle(a, a.authenticate, a.report))
	mux.Handle("POST /v1/agent/progress", handle(a, a.authenticate, a.progress))
	mux.Handle("POST /v1/agent/folder", handle(a, a.authenticate, a.answerFolder))
	mux.Handle("POST /v1/agent/probe", handle(a, a.authenticate, a.probe))
	mux.Handle("POST /v1/agent/disk", handle(a, a.authenticate, a.diskFault))
	mux.Handle("POST "+renewPath, handle(a, a.authenticate, a.renew))
	mux.HandleFunc("GET "+program.AgentPath, a.sendProgram)

	return mux
}

// sendProgram serves "bcm setup --update". A node knows the managers by this port, and verifies them here.
func (a *API) sendProgram(w http.ResponseWriter, r *http.Request) {
	_, err := a.authenticate(r)
	if err == nil {
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // it would end a slow download
		err = a.Program.Serve(w, r)
	}
	if err != nil {
		a.writeResponse(w, nil, err)
	}
}

// ordersRequest asks for orders whose version differs from After.
type ordersRequest struct {
	After uint64 `cbor:"after"`
}

// Limits of how long a request for orders is held. A node asks for a longer wait with the header
// Prefer.
const (
	defaultWait = 3 * time.Second
	maxWait     = 30 * time.Second
)

func (a *API) orders(w http.ResponseWriter, r *http.Request) {
	wait := min(max(preferredWait(r.Header), defaultWait), maxWait)
	poll := func(ctx context.Context, node string, in ordersRequest) (fsm.Orders, error) {
		return a.Cluster.Orders(ctx, node, in.After, wait)
	}

	handleWithin(requestTimeout+wait, a, a.authenticate, poll).ServeHTTP(w, r)
}

// preferredWait returns how long a client is ready to wait for an answer, as in "Prefer: wait=15"
// (RFC 7240), or zero.
func preferredWait(h http.Header) time.Duration {
	seconds, found := strings.CutPrefix(h.Get("Prefer"), "wait=")
	n, err := strconv.Atoi(seconds)
	if found && err == nil {
		return time.Duration(n) * time.Second
	}

	return 0
}

// reportRequest reports a result. Only the kind, the request id and the body of the entry count:
// its author is always the calling node.
type reportRequest struct {
	Entry fsm.Entry `cbor:"entry"`
}

func (a *API) report(ctx context.Context, node string, in reportRequest) (fsm.Result, error) {
	cmd, err := machine.DecodeReport(in.Entry)
	if err != nil {
		return fsm.Result{}, err
	}
	if _, issues := cmd.(*command.IssueCertificate); issues {
		return fsm.Result{}, fsm.Errorf(fsm.Denied, "only managers issue certificates; ask for one at %s", renewPath)
	}

	view, err := a.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return fsm.Result{}, err
	}
	if machine.IsReported(view, node, cmd) {
		return fsm.Result{Index: view.Index}, nil
	}

	machine.ClearNewerFields(view, cmd)
	if in.Entry.ID != "" {
		ctx = fsm.WithRequest(ctx, in.Entry.ID, nil)
	}

	begin := time.Now()
	result, err := a.apply(ctx, view, node, cmd)
	a.Applied(cmd, err, time.Since(begin))

	return result, err
}

// apply makes a change for a node. The agents of clients take turns.
func (a *API) apply(ctx context.Context, v *fsm.View, node string, cmd fsm.Command) (fsm.Result, error) {
	n, ok := v.Nodes.Get(node)
	if ok && n.Has(fsm.RoleClient) {
		select {
		case a.clientChanges <- struct{}{}:
			defer func() { <-a.clientChanges }()
		case <-ctx.Done():
			return fsm.Result{}, fsm.Errorf(fsm.Unavailable, "this manager is busy with other nodes; ask again")
		}
	}

	return a.Cluster.Apply(ctx, "node:"+node, cmd)
}

// progress records the progress of the node's own runs.
func (a *API) progress(ctx context.Context, node string, in []fsm.Progress) (*noContent, error) {
	view, err := a.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return nil, err
	}

	in = slices.DeleteFunc(in, func(p fsm.Progress) bool { return !view.IsAssignedTo(node, p.Run) })
	for i := range in {
		in[i].Node = node
	}

	a.Cluster.Seen(node)
	a.Cluster.SetProgress(in)
	return nil, nil
}

// answerFolder receives the contents of a folder that a manager has requested with the node's
// orders.
func (a *API) answerFolder(ctx context.Context, node string, in fsm.FolderAnswer) (*noContent, error) {
	a.Cluster.Seen(node)
	return nil, a.Cluster.AnswerFolder(ctx, node, in)
}

// probe receives the result of a probe that a manager has requested with the node's orders.
func (a *API) probe(_ context.Context, node string, in fsm.AddressProbe) (*noContent, error) {
	a.Cluster.RecordProbe(node, in)
	return nil, nil
}

// diskFault receives why a node can't write to a disk, or "" if it can.
func (a *API) diskFault(_ context.Context, node, fault string) (*noContent, error) {
	a.Cluster.RecordDiskFault(node, fault)
	return nil, nil
}
