package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"bcm/cluster/transport"
	"bcm/cmd/bcm/founding"
	"bcm/cmd/bcm/service"
)

// listenBeforeCreation is how long a manager waits for calls before it creates a cluster. Managers
// call a missing one four times a second; agents call less often.
const listenBeforeCreation = time.Second

// checkNoGridCalls returns an error if nodes of an existing grid call the members' port. They know a
// manager at this address, so the data directory was lost or is not mounted.
func (m *manager) checkNoGridCalls(ctx context.Context) error {
	listener, ok := m.ports.Member.(*net.TCPListener)
	if !ok || strings.HasSuffix(m.cfg.Listen.Member, ":0") { // nobody knows a port that was just chosen
		return nil
	}

	caller, err := awaitCall(ctx, listener, founding.GridCaller)
	if err != nil || caller == "" {
		return err
	}

	return service.Permanent(&GridCallsError{Caller: caller, Dir: m.cfg.DataDir})
}

// GridCallsError means that no cluster was created, because a node of an existing grid calls this host.
type GridCallsError struct{ Caller, Dir string }

func (e *GridCallsError) Error() string {
	return fmt.Sprintf("%s has no cluster, but a node at %s calls a manager at this address, "+
		"so no second cluster is created. If the directory's disk is not mounted, mount it. "+
		"If it is lost, remove bootstrap_expect and replace this manager: bcm node remove NAME, and join with "+
		"a new token; without other managers, see bcm manager recover --help. "+
		"To create a new cluster, stop the nodes of the old one first", e.Dir, e.Caller)
}

// CallingManager returns the host of a manager that calls the members' port at an address, or "" if none does.
func CallingManager(ctx context.Context, address string) (string, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer listener.Close()

	return awaitCall(ctx, listener.(*net.TCPListener), func(hello *tls.ClientHelloInfo) string {
		isOfManagers := func(p string) bool { return p == transport.ALPNRaft || p == transport.ALPNRPC }
		if !slices.ContainsFunc(hello.SupportedProtos, isOfManagers) {
			return ""
		}

		return founding.GridCaller(hello)
	})
}

// awaitCall returns the first host that hostOf finds among the callers of the next moment, or "" if there is none.
func awaitCall(
	ctx context.Context, listener *net.TCPListener, hostOf func(*tls.ClientHelloInfo) string,
) (caller string, err error) {
	deadline := time.Now().Add(listenBeforeCreation)
	if err := listener.SetDeadline(deadline); err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, listener.SetDeadline(time.Time{})) }()

	readHello := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		caller = hostOf(hello)
		return nil, errors.New("this manager has no cluster")
	}}

	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()

	for caller == "" {
		conn, err := listener.Accept()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		if err != nil {
			return "", err
		}

		_ = tls.Server(conn, readHello).HandshakeContext(ctx) // always fails
		conn.Close()
	}

	return caller, nil
}
