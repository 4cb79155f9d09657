package client

import (
	"context"
	"net/http"
	"time"
)

// renewProtocol is the ALPN protocol for renewing an expired certificate on a manager's member
// port.
const renewProtocol = "bcm-renew/1"

// renewal is the path of the renewal call. If one manager refuses it, the others are tried as
// well, because each has its own limit on how late a certificate may be renewed.
const renewal = "renew"

// Renew requests the node's next certificate. All values are in PEM. A node with an expired
// certificate can still renew it with the same key, as long as it belongs to the grid.
func (d *Door) Renew(ctx context.Context, csr []byte) (cert, ca []byte, err error) {
	request := struct {
		CSR []byte `cbor:"csr"`
	}{csr}
	var answer struct {
		Certificate []byte `cbor:"certificate"`
		CA          []byte `cbor:"ca"`
	}

	by := func(l *line) *http.Client { return l.http }
	if !d.identity.Valid(time.Now()) {
		by = func(l *line) *http.Client {
			once := d.speak(renewProtocol, l.Peer)
			once.Transport.(*http.Transport).DisableKeepAlives = true
			return once
		}
	}

	if err := d.ask(ctx, doorReport, renewal, request, &answer, by); err != nil {
		return nil, nil, err
	}

	return answer.Certificate, answer.CA, nil
}
