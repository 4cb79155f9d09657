package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// A storage whose clock is behind refuses all certificates, although its own still looks valid to others.
func TestProbeNoticesARefusedCertificate(t *testing.T) {
	ca, err := pki.NewCA("cluster", time.Now())
	if err != nil {
		t.Fatal(err)
	}

	prober := pkitest.Holder(t, ca, time.Now(), pki.Agent, "prober")
	for _, refuses := range []bool{false, true} {
		config := pkitest.Holder(t, ca, time.Now(), pki.Agent, "storage").ServerTLS("http/1.1")
		if refuses {
			config.VerifyConnection = func(tls.ConnectionState) error { return errors.New("not valid yet") }
		}

		address := testenv.ReserveAddress(t)
		server := &http.Server{ErrorLog: log.New(io.Discard, "", 0)}
		listener := tls.NewListener(testenv.Listen(t, address), config)
		go server.Serve(listener)

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		err := DialStorage(ctx, prober, fsm.Peer{ID: "storage", Address: address})
		cancel()
		server.Close()

		if (err != nil) != refuses {
			t.Errorf("the storage refuses: %v; got %v", refuses, err)
		}
	}
}
