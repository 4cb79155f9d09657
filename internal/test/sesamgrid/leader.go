package sesamgrid

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/sesam"
	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/machine"
)

// ReadInterval is long, so that the pauses after failures cost few reads.
const ReadInterval = 30 * time.Second

// ErrLost is the error of a [Network] that has lost a message.
var ErrLost = errors.New("the connection was lost")

// Network takes a leader's requests to the servers, and its commands to the state.
type Network interface {
	http.RoundTripper
	Propose(by string, cmd fsm.Command) error
}

type leader struct {
	Network
	role  *sesam.Role
	begun map[string]context.CancelFunc
	work  sync.WaitGroup
}

// Lead runs the plans and their orders until ctx ends. The next leader repeats the unfinished orders.
func Lead(ctx context.Context, state *machine.FSM, network Network) {
	l := &leader{Network: network, begun: make(map[string]context.CancelFunc)}
	l.role = sesam.New(sesam.Config{
		Log:          hclog.NewNullLogger(),
		ReadInterval: ReadInterval,
		Node:         "m1",
		Transport:    network,
		Report:       func(_ context.Context, cmd fsm.Command) error { return l.Propose("node:m1", cmd) },
	})

	defer l.role.Close()
	defer l.work.Wait()

	for ctx.Err() == nil {
		v := state.Now()
		pause := min(l.run("sync", plan.Sync, v), l.run("clients", plan.MoveClients, v))
		l.hand(ctx, dispatch.Orders(v, "m1"))

		select {
		case <-v.Stale():
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

// run proposes the commands of a plan, and returns the time until it is due again.
func (l *leader) run(name string, f plan.Func, v *fsm.View) time.Duration {
	cmds, next := f(v, time.Now())
	for _, cmd := range cmds {
		_ = l.Propose("plan:"+name, cmd) // a refused command is planned again
	}

	switch {
	case len(cmds) > 0:
		return time.Second
	case next.IsZero():
		return time.Hour
	}

	return time.Until(next)
}

// hand starts the new orders. The secrets of tests are not encrypted.
func (l *leader) hand(ctx context.Context, orders fsm.Orders) {
	for _, o := range orders.Items {
		for i := range o.Servers {
			o.Servers[i].Password = string(o.Servers[i].Sealed)
			o.Servers[i].Ports = nil // the check of certificates would use the real network
		}

		id := fmt.Sprint(o.ID, o.Attempt)
		if o.Kind.Standing() {
			l.role.Keep(o, orders.At())
		} else if l.begun[id] == nil {
			l.begun[id] = l.start(ctx, o)
		}

		if o.Cancel {
			l.begun[id]()
		}
	}
}

func (l *leader) start(alive context.Context, o fsm.Order) context.CancelFunc {
	o.Steps = slices.Clone(o.Steps)
	for i := range o.Steps {
		o.Steps[i].Secret = string(o.Steps[i].Sealed)
	}

	ctx, cancel := context.WithCancel(context.WithValue(alive, orderKey{}, o.Kind))
	l.work.Go(func() {
		out, err := l.role.Do(ctx, o, func(fsm.Progress) {})
		switch {
		case ctx.Err() != nil:
			out.Status = fsm.Cancelled
		case err != nil:
			out.Status, out.Error = fsm.Failed, err.Error()
		case out.Status == "" && len(out.Warnings) > 0:
			out.Status = fsm.Warning
		case out.Status == "":
			out.Status = fsm.Succeeded
		}

		for err = ErrLost; errors.Is(err, ErrLost) && alive.Err() == nil; {
			err = l.Propose("node:m1", &command.FinishJob{ID: o.ID, Attempt: o.Attempt, Outcome: out})
		}
	})

	return cancel
}

type orderKey struct{}

// OrderOf returns the kind of the order that sends a request, or "" for the monitor's reads.
func OrderOf(request *http.Request) fsm.OrderKind {
	kind, _ := request.Context().Value(orderKey{}).(fsm.OrderKind)
	return kind
}

// InitCommand returns the command that creates a cluster with one superuser, and with the manager m1.
func InitCommand(admin string, format int) fsm.Command {
	return &command.InitCluster{
		Format:  format,
		Cluster: "cl",
		Admin: command.CreateUser{
			ID:       admin,
			Name:     admin,
			Groups:   []string{fsm.Superusers},
			Password: "hash",
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "m1",
			Roles:       []string{fsm.RoleManager},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-m1"},
	}
}
