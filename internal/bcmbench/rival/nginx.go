package rival

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/load"
	"bcm/internal/bcmbench/process"
)

// Nginx is a reverse proxy for the benchmark's origin server, with persistent connections,
// configured for performance.
type Nginx struct {
	Host      string
	TLSConfig *tls.Config
	Processes []*process.Process
	cmd       *exec.Cmd
}

// nginxConf is a format string for the directory, the address to listen on and the origin.
const nginxConf = `daemon off;
worker_processes auto;
pid %[1]s/nginx.pid;
error_log %[1]s/error.log;

events { worker_connections 2048; }

http {
  access_log off;
  client_body_temp_path %[1]s/body;
  proxy_temp_path %[1]s/temp;
  fastcgi_temp_path %[1]s/f;
  uwsgi_temp_path %[1]s/u;
  scgi_temp_path %[1]s/s;

  upstream origin { server %[3]s; keepalive 256; }

  server {
    listen %[2]s ssl;
    ssl_certificate %[1]s/pair.pem;
    ssl_certificate_key %[1]s/pair.pem;
    ssl_protocols TLSv1.3;
    keepalive_requests 100000000;

    location / {
      proxy_pass https://origin;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_ssl_protocols TLSv1.3;
      proxy_max_temp_file_size 0;
      client_max_body_size 0;
    }
  }
}
`

// StartNginx starts nginx on a free port with the origin's certificate.
func StartNginx(ctx context.Context, dir, binary string, origin *httptest.Server) (*Nginx, error) {
	path, err := exec.LookPath(binary)
	if err != nil {
		return nil, fmt.Errorf("%w; apt-get install nginx-light", err)
	}

	dir = filepath.Join(dir, "nginx")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	pair := origin.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return nil, err
	}

	both := append(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...,
	)

	host, err := process.ReserveAddress(ctx)
	if err != nil {
		return nil, err
	}

	conf := fmt.Sprintf(nginxConf, dir, host, strings.TrimPrefix(origin.URL, "https://"))
	err = errors.Join(
		os.WriteFile(filepath.Join(dir, "pair.pem"), both, 0o600),
		os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(conf), 0o600),
	)
	if err != nil {
		return nil, err
	}

	n := &Nginx{Host: host, TLSConfig: load.TLSConfig(origin)}
	n.cmd = exec.CommandContext(ctx, path, "-p", dir, "-e", filepath.Join(dir, "error.log"), "-c",
		filepath.Join(dir, "nginx.conf"))
	n.cmd.Stderr = os.Stderr
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}

	if err := n.awaitReady(ctx); err != nil {
		n.Stop()
		return nil, err
	}

	return n, nil
}

func (n *Nginx) awaitReady(ctx context.Context) (err error) {
	for range 100 {
		var probe *load.Connection
		if probe, err = load.Dial(ctx, n.TLSConfig, n.Host); err == nil {
			if err = probe.Conn.Close(); err == nil {
				n.Processes, err = children(n.cmd.Process.Pid)
				n.Processes = append(n.Processes, &process.Process{PID: n.cmd.Process.Pid})
			}
			return err
		}

		if err := backoff.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}

	return err
}

// Stop stops nginx, regardless of its exit status.
func (n *Nginx) Stop() {
	_ = n.cmd.Process.Signal(syscall.SIGTERM)
	_ = n.cmd.Wait()
}

// children returns the child processes of a process.
func children(pid int) ([]*process.Process, error) {
	out, err := exec.CommandContext(context.Background(), "pgrep", "-P", strconv.Itoa(pid)).Output()
	if err != nil {
		return nil, fmt.Errorf("listing the workers of nginx: %w", err)
	}

	var all []*process.Process
	for _, field := range slices.Sorted(strings.FieldsSeq(string(out))) {
		child, err := strconv.Atoi(field)
		if err != nil {
			return nil, err
		}
		all = append(all, &process.Process{PID: child})
	}

	return all, nil
}
