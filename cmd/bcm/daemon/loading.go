package daemon

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/cmd/bcm/founding"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/internal/admission"
	"bcm/internal/backoff"
)

// quickStart is how long callers of a starting manager wait without an answer.
const quickStart = time.Second

var errLoading = fsm.Errorf(fsm.Unavailable, "this manager is still loading its state after its start; try again")

// load opens the manager, which takes seconds with a large state.
func (m *manager) load(ctx context.Context) error {
	defer service.PauseCollector()()

	loading, loaded := context.WithCancel(ctx)
	defer loaded()

	go m.serveLoading(loading)
	return m.open()
}

// serveLoading answers on the port of the API until ctx ends.
func (m *manager) serveLoading(ctx context.Context) {
	if backoff.Sleep(ctx, quickStart) != nil {
		return
	}

	m.log.Info("still loading the state")
	go m.refuseMembers(ctx)

	listener, err := m.ports.Lend().Listen(m.endpoints.API.Listen)
	if err != nil {
		return
	}

	server := rest.Server(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/livez" {
			fmt.Fprintln(w, "ok")
		} else {
			problem.Write(m.log, w, errLoading)
		}
	}))
	server.TLSConfig = m.identity.Holder.HTTPSTLS(m.https.certificates.Certificate)
	server.ErrorLog = m.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})

	// Otherwise a joining node would take its secret for a wrong one.
	noView := func(context.Context, fsm.Freshness) (*fsm.View, error) { return nil, errLoading }
	founding.Member{View: noView}.Attach(server)

	context.AfterFunc(ctx, func() { _ = server.Shutdown(context.WithoutCancel(ctx)) })
	_ = server.ServeTLS(listener, "", "") // ends with Shutdown
}

// refuseMembers spares callers a timeout. Among them are starting managers, which ask before they load their state.
func (m *manager) refuseMembers(ctx context.Context) {
	listener, err := m.ports.Lend().Listen(m.endpoints.Member.Listen)
	if err != nil {
		return
	}

	var limiter admission.Limiter
	context.AfterFunc(ctx, func() { listener.Close() })
	for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
		_ = limiter.TurnAway(conn)
	}
}
