package rival

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"

	"bcm/internal/test/bcmbench/process"
)

// nginxConf configures a fast reverse proxy with persistent connections. It is a format string for
// the directory, the address to listen on and the origin.
const nginxConf = `daemon off;
worker_processes auto;
pid %[1]s/nginx.pid;
error_log stderr;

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

// StartNginx starts nginx as a proxy for origin, with the origin's certificate, and returns its
// address. Its files are in dir.
func StartNginx(ctx context.Context, binary, dir string, origin *httptest.Server) (*process.Process, string, error) {
	pair := origin.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return nil, "", err
	}

	both := append(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...,
	)

	host, err := process.ReserveAddress(ctx)
	if err != nil {
		return nil, "", err
	}

	conf := filepath.Join(dir, "nginx.conf")
	err = errors.Join(
		os.WriteFile(filepath.Join(dir, "pair.pem"), both, 0o600),
		os.WriteFile(conf, fmt.Appendf(nil, nginxConf, dir, host, origin.Listener.Addr()), 0o600),
	)
	if err != nil {
		return nil, "", err
	}

	p, err := process.Launch(dir, binary, "-p", dir, "-e", "stderr", "-c", conf)
	if err != nil {
		return nil, "", err
	}

	err = p.AwaitReady(ctx, func() error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", host)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	if err != nil {
		return nil, "", errors.Join(err, p.Stop())
	}

	return p, host, nil
}
