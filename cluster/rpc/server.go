package rpc

import (
	"context"
	"crypto/x509"
	"io"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// Peer is the manager that sent a call.
type Peer struct {
	pki.Identity
	Certificate *x509.Certificate
}

// PeerOf returns the sender of a request.
func PeerOf(r *http.Request) (Peer, error) {
	if r.TLS == nil {
		return Peer{}, fsm.Errorf(fsm.Denied, "the request must be sent over TLS")
	}

	id, err := pki.PeerOf(*r.TLS)
	if err != nil {
		return Peer{}, fsm.Errorf(fsm.Denied, "%v", err)
	}

	return Peer{id, r.TLS.PeerCertificates[0]}, nil
}

// Handle returns an HTTP handler that decodes the request, calls do and encodes its result.
// The peer is always a manager, since the port admits nobody else to this protocol.
func Handle[In, Out any](
	log hclog.Logger,
	handle func(ctx context.Context, from Peer, in In) (Out, error),
) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		from, err := PeerOf(r)
		if err != nil {
			Reply(w, log, nil, err)
			return
		}

		data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxBody))
		if err != nil {
			Reply(w, log, nil, fsm.Errorf(fsm.Invalid, "the request cannot be read: %v", err))
			return
		}

		var in In
		if err := table.Decode(data, &in); err != nil {
			Reply(w, log, nil, fsm.Errorf(fsm.Invalid, "the request cannot be read: %v", err))
			return
		}

		out, err := handle(r.Context(), from, in)
		Reply(w, log, out, err)
	}
}

// Reply writes the result of a call, or its error.
func Reply(w http.ResponseWriter, log hclog.Logger, out any, err error) {
	status, refusal := StatusOf(err)
	body := out
	if refusal != nil {
		body = refusal
	}

	data, err := table.Encode(body)
	if err != nil {
		w.WriteHeader(http.StatusInternalServerError)
		log.Error("cannot encode an answer", "error", err)
		return
	}

	w.Header().Set("Content-Type", contentType)
	w.WriteHeader(status)
	if _, err := w.Write(data); err != nil {
		log.Debug("cannot deliver an answer", "error", err)
	}
}
