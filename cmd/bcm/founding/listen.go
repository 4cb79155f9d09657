package founding

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/rest"
	"bcm/cluster/gossip"
	"bcm/fsm"
	"bcm/pki"
)

// listenFirst is the longest pause between the calls of an agent that has lost its managers.
const listenFirst = fsm.ClientPollTimeout * 3 / 2

// withPorts answers on the ports of a waiting manager while run runs.
func (w *waiter) withPorts(ctx context.Context, run func(context.Context) error) error {
	proof, err := pki.ProofCertificate(w.Secret.ProofKey())
	if err != nil {
		return err
	}

	for _, address := range []string{w.Listen.API, w.Listen.Member} {
		listener, err := w.Network.Listen(address)
		if err != nil {
			return err
		}
		defer listener.Close()

		server := rest.Server(w)
		server.ErrorLog = w.Log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Trace})
		defer server.Close()

		secure := &tls.Config{Certificates: []tls.Certificate{*proof}, GetConfigForClient: w.checkHello}
		go func() { _ = server.Serve(tls.NewListener(listener, secure)) }() // ends with Close
	}

	key := w.Secret.Derive("gossip")
	w.ring, err = gossip.New(gossip.Config{
		ID:        w.Node.Name,
		Cluster:   "founders",
		Bind:      w.Listen.Gossip,
		Advertise: w.Node.Addresses.Gossip,
		Keys:      [][]byte{key[:]},
		Network:   w.Network.OrSystem(),
		Managers:  w.seeds,
	}, gossip.Metadata{Manager: true, API: w.Node.Addresses.API}, w.Log.Named("gossip"))
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	go w.ring.Run(ctx)
	return errors.Join(run(ctx), w.ring.Close())
}

// seeds returns the seeds as managers that are never in the ring. So it keeps calling them, and finds late ones.
func (w *waiter) seeds() (all []fsm.Peer) {
	for _, address := range w.Seeds {
		all = append(all, fsm.Peer{ID: address, Address: address})
	}
	return all
}

// GridCaller returns the host of a caller that asks for a protocol of the members' port, and "" for other callers.
func GridCaller(hello *tls.ClientHelloInfo) (host string) {
	if slices.ContainsFunc(hello.SupportedProtos, func(p string) bool { return strings.HasPrefix(p, "bcm-") }) {
		host, _, _ = net.SplitHostPort(hello.Conn.RemoteAddr().String())
	}
	return host
}

// checkHello notices nodes of an existing cluster. They get no certificate, which they would take for that of
// another cluster.
func (w *waiter) checkHello(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	caller := GridCaller(hello)
	if caller != "" {
		w.hear(caller)
		w.noteCaller(caller)
	}
	if caller != "" || hello.ServerName == pki.MemberServerName {
		return nil, errors.New("this manager has no cluster")
	}

	return nil, nil
}

// hear records that an earlier cluster exists. Later silence changes nothing, since its nodes may only be rebooting.
func (w *waiter) hear(address string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.heard = address
}

// noteCaller lets the next round ask a host, since it may be a manager that the file doesn't name.
func (w *waiter) noteCaller(host string) {
	const maxCallers = 16
	_, port, _ := net.SplitHostPort(w.Listen.API)
	address := net.JoinHostPort(host, port)

	w.mu.Lock()
	defer w.mu.Unlock()

	if len(w.callers) < maxCallers && !slices.Contains(w.callers, address) {
		w.callers = append(w.callers, address)
	}
}

// status returns the answer to other managers, and the reason to wait.
func (w *waiter) status() (status, string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	s := status{Node: w.Node, CSR: w.csr, Clock: time.Now()}
	s.Founders = w.Founders

	switch {
	case w.Identity.Cluster() != "":
		s.Obstacle = "its data directory has files of an earlier cluster; to found a new one, empty it"
	case w.heard != "":
		s.Obstacle = "it has heard a node of an earlier cluster at " + w.heard + ", so no new one is founded. " +
			"Mount the managers' disks, or see bcm manager recover --help; " +
			"for a new cluster, stop the old nodes and restart the founders"
	case time.Since(w.started) < listenFirst:
		s.Obstacle = fmt.Sprintf("it listens for other clusters during its first %v", listenFirst)
	default:
		s.Agreed = w.agreed
	}

	return s, w.reason
}

// ServeHTTP gives managers the status, and all others the reason to wait.
func (w *waiter) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	s, reason := w.status()

	switch {
	case asksForStatus(r, w.Secret.Hash()):
		_ = json.NewEncoder(out).Encode(s) // the caller asks again
	case r.URL.Path == "/livez":
		fmt.Fprintln(out, "ok")
	case r.URL.Path == "/v1/join":
		out.Header().Set("Content-Type", "application/problem+json")
		out.WriteHeader(http.StatusServiceUnavailable)
		_ = json.NewEncoder(out).Encode(map[string]any{"code": fsm.Unavailable, "detail": reason})
	default:
		http.Error(out, reason, http.StatusServiceUnavailable)
	}
}
