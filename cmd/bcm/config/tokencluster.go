package config

import (
	"context"
	"crypto/tls"
	"time"

	"bcm/internal/dial"
	"bcm/pki"
)

// clusterOfToken asks the managers at some addresses to which cluster a join token belongs, "" if none of them
// proves it. The token itself is not sent.
func clusterOfToken(token pki.Token, addresses []string) string {
	const timeout = 3 * time.Second

	for _, address := range addresses {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		conn, err := dial.TLS(ctx, address, pki.PinnedTLS(token.Pin, nil))
		cancel()

		secure, ok := conn.(*tls.Conn)
		if ok && err == nil {
			manager, _ := pki.PeerOf(secure.ConnectionState()) // the handshake has checked it
			_ = conn.Close()                                   // nothing was sent

			return manager.Cluster
		}
	}

	return ""
}
