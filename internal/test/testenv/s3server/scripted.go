package s3server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	_ "embed"
	"encoding/hex"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"time"

	"bcm/internal/test/testenv"
)

// Garage and Ceph need several commands to start, so a script runs each. They answer in plain HTTP, behind
// a proxy with TLS, as they usually do. Their only keys are those of the administrator.

var (
	//go:embed garage.sh
	garageScript string
	//go:embed ceph.sh
	cephScript string

	scripts = map[Kind]string{Garage: garageScript, Ceph: cephScript}
)

// readyFile is made by a script when it has set its server up.
const readyFile = "ready"

// runScript starts a server by its script, and a proxy at an address.
func (s *Server) runScript(program, address string) error {
	api, releaseAPI, apiErr := testenv.HoldPort("127.0.0.1")
	internal, releaseInternal, err := testenv.HoldPort("127.0.0.1")
	if err := errors.Join(apiErr, err); err != nil {
		return err
	}
	defer releaseAPI()
	defer releaseInternal()

	s.AccessKey, s.SecretKey = "GK"+randomHex(12), randomHex(32) // Garage accepts no other forms
	if s.Kind == Garage {
		s.region = "garage"
	}

	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	if err != nil {
		return err
	}

	silent := log.New(io.Discard, "", 0)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: api.String()})
	proxy.ErrorLog, proxy.Transport = silent, &http.Transport{DisableCompression: true}

	s.front = &http.Server{Handler: proxy, ErrorLog: silent, ReadHeaderTimeout: time.Minute}
	s.front.TLSConfig = &tls.Config{Certificates: []tls.Certificate{s.certificate}}
	go func() { _ = s.front.ServeTLS(listener, "", "") }() // it ends with Close

	cmd := exec.CommandContext(context.Background(),
		"sh", "-c", scripts[s.Kind], "sh", program, api.String(), internal.String())
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "ACCESS_KEY=" + s.AccessKey, "SECRET_KEY=" + s.SecretKey, "REGION=" + s.region,
	}

	return s.run(cmd)
}

func randomHex(bytes int) string {
	data := make([]byte, bytes)
	_, _ = rand.Read(data) // it never fails

	return hex.EncodeToString(data)
}
