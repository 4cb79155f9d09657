package agentclient

import (
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"time"
)

// renewProtocol is the ALPN protocol for renewing an expired certificate on a manager's member
// port.
const renewProtocol = "bcm-renew/1"

// renewPath is the path of the renewal call. If one manager refuses it, the others are tried as
// well, because each has its own limit on how late a certificate may be renewed.
const renewPath = "renew"

// Renew requests the node's next certificate. All values are in PEM. A node with an expired
// certificate can still renew it with the same key, as long as it belongs to the grid.
func (c *Client) Renew(ctx context.Context, csr []byte) (cert, ca []byte, err error) {
	request := struct {
		CSR []byte `cbor:"csr"`
	}{csr}
	var answer struct {
		Certificate []byte `cbor:"certificate"`
		CA          []byte `cbor:"ca"`
	}

	usual := func(conn *managerConn) *http.Client { return conn.http }
	late := func(conn *managerConn) *http.Client {
		singleUse := c.newHTTPClient(renewProtocol, conn.Peer)
		singleUse.Transport.(*http.Transport).DisableKeepAlives = true
		return singleUse
	}

	isLate := !c.identity.Valid(time.Now())
	if !isLate {
		err = c.callWith(ctx, agentReportTimeout, renewPath, request, &answer, usual)
		_, isLate = errors.AsType[x509.UnknownAuthorityError](err) // the node has missed a rotation of the CA
	}
	if isLate {
		err = c.callWith(ctx, agentReportTimeout, renewPath, request, &answer, late)
	}

	if err != nil {
		return nil, nil, err
	}

	return answer.Certificate, answer.CA, nil
}
