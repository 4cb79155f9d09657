package founding

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/pki"
)

const (
	statusPath     = "/founding"      // only for managers, and not part of the API
	askTimeout     = 15 * time.Second // leaves time for a second name server
	maxAnswerBytes = 1 << 20
)

// status is the answer of a manager to one that has no cluster.
type status struct {
	// Of a member of a cluster:
	Cluster string   `json:"cluster,omitempty"`
	Charter *charter `json:"charter,omitempty"` // only for a founder that has never run

	// Of a manager that waits:
	Node     fsm.NewNode `json:"node,omitzero"`
	CSR      []byte      `json:"csr,omitempty"`
	Clock    time.Time   `json:"clock,omitzero"`
	Founders []string    `json:"founders,omitempty"`
	Obstacle string      `json:"obstacle,omitempty"` // its reason against a new cluster
	Agreed   []string    `json:"agreed,omitempty"`   // ids of the founders, if its last round found all of them ready
}

// newClient returns a client that only talks to managers that know the secret.
func newClient(secret pki.Token, network transport.Network) *http.Client {
	return &http.Client{
		Timeout: askTimeout,
		Transport: &http.Transport{
			TLSClientConfig:     secret.ClientTLS(),
			TLSHandshakeTimeout: askTimeout,
			DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
				ctx, cancel := context.WithTimeout(ctx, askTimeout) // the end of a request doesn't end its dial
				defer cancel()
				return network.OrSystem().Dial(ctx, address)
			},
		},
	}
}

// get decodes the answer of a manager.
func get(ctx context.Context, c *http.Client, target string, header http.Header, out any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+target, nil)
	if err != nil {
		return err
	}

	maps.Copy(req.Header, header)
	res, err := c.Do(req)
	if err != nil {
		return errors.Unwrap(err) // without the URL
	}
	defer res.Body.Close()

	body, err := io.ReadAll(io.LimitReader(res.Body, maxAnswerBytes))
	if err != nil {
		return err
	}
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("it answers %s: %s", res.Status, bytes.TrimSpace(body))
	}

	return json.Unmarshal(body, out)
}

// asksForStatus reports whether a request asks for the status, and has the secret with that hash.
func asksForStatus(r *http.Request, hash []byte) bool {
	return r.URL.Path == statusPath && pki.EqualHash(pki.HashSecret(r.Header.Get("Authorization")), hash)
}
