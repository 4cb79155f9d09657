package agentapi

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

const (
	mediaType      = "application/cbor"
	maxRequest     = 4 << 20
	requestTimeout = 10 * time.Second // agents wait longer than that
)

// noContent is the type of a response without a body.
type noContent struct{}

// handle returns a handler that decodes the request, calls h and encodes the answer. caller
// authenticates the request and returns the id of the node.
func handle[I, O any](
	a *API,
	caller func(*http.Request) (string, error),
	h func(ctx context.Context, node string, in I) (O, error),
) http.Handler {
	return handleWithin(requestTimeout, a, caller, h)
}

// handleWithin is handle with another limit on the duration of h.
func handleWithin[I, O any](
	limit time.Duration,
	a *API,
	caller func(*http.Request) (string, error),
	h func(ctx context.Context, node string, in I) (O, error),
) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out, err := func() (out O, err error) {
			var in I
			node, err := caller(r)
			if err != nil {
				return out, err
			}

			data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
			if err != nil {
				return out, fsm.Errorf(fsm.Invalid, "the body cannot be read, or is larger than %d bytes", maxRequest)
			}
			if err := table.Decode(data, &in); err != nil {
				return out, fsm.Errorf(fsm.Invalid, "the body cannot be read: %v", err)
			}

			// the server's deadline would end the connection during a long poll
			_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
			ctx, cancel := context.WithTimeout(r.Context(), limit)
			defer cancel()

			if err := a.checkInstance(ctx, node, r); err != nil {
				return out, err
			}

			return h(ctx, node, in)
		}()

		a.writeResponse(w, out, err)
	})
}

// writeResponse writes an answer, or an error with its HTTP status.
func (a *API) writeResponse(w http.ResponseWriter, out any, err error) {
	status := http.StatusOK
	if err != nil {
		e := problem.PublicError(a.Log, "of a node", err)
		out, status = e, problem.Status(e.Code)
	}

	empty, ok := out.(*noContent)
	if ok && empty == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}

	data, err := table.Encode(out)
	if err != nil {
		a.Log.Error("answer to agent not encoded", "error", err)
		w.WriteHeader(http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Type", mediaType)
	w.WriteHeader(status)
	if _, err := w.Write(data); err != nil {
		a.Log.Debug("answer to agent not sent", "error", err)
	}
}

// peerIdentity returns the node in the client certificate of a request.
func peerIdentity(r *http.Request) (pki.Identity, error) {
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return pki.Identity{}, fsm.Errorf(fsm.Unauthorized, "this port is for nodes, with their certificates")
	}

	id, err := pki.PeerOf(*r.TLS)
	if err != nil {
		return pki.Identity{}, fsm.Errorf(fsm.Unauthorized, "%v", err)
	}

	return id, nil
}

// authenticate returns the id of the calling node if the state admits it.
func (a *API) authenticate(r *http.Request) (string, error) {
	id, err := peerIdentity(r)
	if err != nil {
		return "", err
	}

	serial := r.TLS.PeerCertificates[0].SerialNumber.Text(16)
	v, err := a.Cluster.View(r.Context(), fsm.Local())
	if err != nil {
		return "", err
	}
	if err := v.CheckFormat(); err != nil {
		return "", err
	}
	if checkAdmitted(v, id, serial) == nil {
		return id.ID, nil
	}

	// The node may have just joined through another manager, or this manager has not caught up
	// since its start. A refused agent gives up, so only the newest state may refuse it.
	v, err = a.Cluster.View(r.Context(), fsm.Linearizable())
	if err != nil {
		return "", err
	}

	return id.ID, checkAdmitted(v, id, serial)
}

// checkAdmitted returns an error if the node or its certificate is not accepted any more.
func checkAdmitted(v *fsm.View, id pki.Identity, serial string) error {
	if id.Cluster != string(v.Setting(fsm.ClusterID)) {
		return fsm.Errorf(fsm.Unauthorized, "the certificate is of cluster %s", id.Cluster)
	}
	return v.CheckNodeCertificate(id.ID, serial)
}

// checkInstance refuses a second process with the identity of a node: it runs with a copy of the
// node's directory. The oldest programs don't say which process they are, but may deliver their journal.
func (a *API) checkInstance(ctx context.Context, node string, r *http.Request) error {
	claim := command.ReadClaim(node, r.Header.Get(fsm.InstanceHeader))
	if claim.Instance == "" {
		return nil
	}

	v, err := a.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return err
	}

	n, ok := v.Nodes.Get(node)
	if !ok {
		return nil
	}

	machine.ClearNewerFields(v, claim)
	if command.ClaimChangesState(n, claim, table.At(a.Issuer.Now())) {
		result, err := a.apply(ctx, v, node, claim)
		if err != nil {
			return err
		}
		if v, err = a.Cluster.View(ctx, fsm.AtLeast(result.Index)); err != nil {
			return err
		}
		if n, ok = v.Nodes.Get(node); !ok {
			return nil
		}
	}

	err = n.CheckInstance(claim.Instance)
	if fsm.CodeOf(err) == fsm.Denied && !strings.HasSuffix(r.URL.Path, "/orders") {
		return fsm.Errorf(fsm.Unavailable, "%v", err) // the node keeps its report and sends it again
	}

	return err
}
