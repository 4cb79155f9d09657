package e2e

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

// The examples for reverse proxies in the manual work: the console, its API, live updates,
// downloads and the login, all below a path. The managers see the address of the person. One of the
// three managers is down.
func TestReverseProxiesAsInTheManual(t *testing.T) {
	t.Parallel()

	page, err := os.ReadFile("../../../docs/reference/network.md")
	check(t, err)
	example := func(language string) string {
		found := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(page)
		if found == nil {
			t.Fatalf("the manual has no example in %s", language)
		}
		return string(found[1])
	}

	// Without auto_https off and skip_install_trust, Caddy would add an authority of its own to
	// those that this machine trusts.
	m := startProxiedManager(t, strings.ReplaceAll(example("yaml"), "10.0.0.5", "127.0.0.1"))
	for _, c := range []struct {
		program string
		example string
		around  string // what the distribution's configuration has around the example
		args    []string
	}{
		{
			program: "nginx",
			example: example("nginx"),
			around: "daemon off; pid DIR/pid; error_log stderr; events {}\n" +
				"http { access_log off; client_body_temp_path DIR/a; " +
				"proxy_temp_path DIR/b; fastcgi_temp_path DIR/c; uwsgi_temp_path DIR/d; " +
				"scgi_temp_path DIR/e;\nEXAMPLE}",
			args: []string{"-p", "DIR", "-e", "stderr", "-c", "DIR/conf"},
		},
		{
			program: "caddy",
			example: example("caddy"),
			around: "{\nadmin off\nauto_https off\nskip_install_trust\ndefault_sni example.com\n" +
				"servers {\nprotocols h1 h2\n}\n}\nEXAMPLE", // no HTTP/3: the port is reserved only for TCP
			args: []string{"run", "--adapter", "caddyfile", "--config", "DIR/conf"},
		},
	} {
		t.Run(c.program, func(t *testing.T) {
			program, err := exec.LookPath(c.program)
			if err != nil {
				t.Skipf("SKIPPED: %s was not found; install it to run this test", c.program)
			}

			p := m.startProxy(t, strings.Replace(c.around, "EXAMPLE", c.example, 1), program, c.args)
			p.login()
			p.avoidsLostManager()
			p.page()
			p.redirectsWithoutSlash()
			p.seesPerson()
			p.checkCalls()
			p.checkStream()

			t.Run("browser", func(t *testing.T) {
				testenv.Long(t, "Chromium needs more CPU than several grids")

				own := *p
				own.T = t
				own.browser()
			})
		})
	}
}

// proxiedManager is a manager that trusts the reverse proxies on this host.
type proxiedManager struct {
	address, ca, password string
	monitor               *monitor
}

func startProxiedManager(t *testing.T, configuration string) proxiedManager {
	t.Helper()
	dir := t.TempDir()
	config := bcmtest.WriteFile(t, filepath.Join(dir, "bcm.yaml"), configuration)
	cmd := exec.Command(binary(t), append(
		[]string{"manager", "--config", config, "--data-dir", filepath.Join(dir, "m"), "--bootstrap-expect", "1"},
		anyPorts()...,
	)...)

	manager := newMonitor(t).start(t, "the manager", cmd)

	return proxiedManager{
		address:  manager.await(`console +https://(\S+)\n`),
		ca:       filepath.Join(dir, "m", "identity", "ca.pem"),
		password: manager.await(`password +(\S+) `),
		monitor:  manager.monitor,
	}
}

// proxiedBrowser is a browser that knows only the address of the proxy.
type proxiedBrowser struct {
	*testing.T
	proxiedManager
	url    string
	client *http.Client
}

// person is the address of the browser. It differs from that of the proxy.
const person = "127.8.7.6"

// startProxy starts a reverse proxy with an example of the manual on a free port.
func (m proxiedManager) startProxy(t *testing.T, config, program string, args []string) *proxiedBrowser {
	t.Helper()
	dir, host := t.TempDir(), ownHost()
	address := testenv.ReservePort(t, host).String()
	lost := testenv.ReservePort(t, host).String() // refuses connections
	roots := writePair(t, dir)

	for _, change := range [][2]string{
		{"DIR", dir},
		{"listen 443", "listen " + address},
		{"/etc/nginx/example.org.pem", dir + "/pair.pem"},
		{"/etc/nginx/example.org.key", dir + "/pair.pem"},
		{"/etc/nginx/bcm-ca.pem", m.ca},
		{"/etc/caddy/bcm-ca.pem", m.ca},
		{
			"\nexample.org {",
			"\nhttps://example.com:" + address[len(host)+1:] + ", https://" + address + " {\ntls " +
				dir + "/pair.pem " + dir + "/pair.pem\nbind " + host,
		},
		{"manager-1:7443", m.address},
		{"manager-2:7443", lost},
		{"manager-3:7443", m.address},
		{"example.org", "example.com"},
	} {
		config = strings.ReplaceAll(config, change[0], change[1])
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], change[0], change[1])
		}
	}

	bcmtest.WriteFile(t, filepath.Join(dir, "conf"), config)
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	m.monitor.start(t, filepath.Base(program), cmd)
	jar, err := cookiejar.New(nil)
	check(t, err)
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(person)}}

	transport := &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, network, address)
		},
	}
	t.Cleanup(transport.CloseIdleConnections)

	p := &proxiedBrowser{
		T:              t,
		proxiedManager: m,
		url:            "https://example.com:" + address[len(host)+1:] + "/backup",
		client:         &http.Client{Jar: jar, Transport: transport, Timeout: timeLimit},
	}

	check(t, m.monitor.poll(func() error {
		resp, err := p.client.Get(p.url + "/livez")
		if err == nil {
			err = resp.Body.Close()
		}
		return err
	}))

	return p
}

// writePair writes a certificate for example.com with its key, and returns its authority.
func writePair(t *testing.T, dir string) *x509.CertPool {
	t.Helper()
	s := httptest.NewTLSServer(nil)
	defer s.Close()

	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	check(t, err)
	bcmtest.WriteFile(
		t,
		filepath.Join(dir, "pair.pem"),
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))+
			string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	)

	roots := x509.NewCertPool()
	roots.AddCert(s.Certificate())
	return roots
}

// send sends a request as the console does, and returns the response with its body.
func (p *proxiedBrowser) send(method, url, body string, want int) (*http.Response, string) {
	p.Helper()
	r, err := http.NewRequestWithContext(p.Context(), method, url, strings.NewReader(body))
	check(p.T, err)
	r.Header.Set("Origin", strings.TrimSuffix(p.url, "/backup"))

	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}

	resp, err := p.client.Do(r)
	check(p.T, err)
	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)
	check(p.T, err)
	if resp.StatusCode != want {
		p.Fatalf("%s %s: %s, want %d: %s", method, url, resp.Status, want, text)
	}

	return resp, string(text)
}

// page loads the page for a deep address, and its files.
func (p *proxiedBrowser) page() {
	p.Helper()
	_, page := p.send(http.MethodGet, p.url+"/nodes/x/objects", "", 200)
	links := regexp.MustCompile(`(?:src|href)="(/[^"]+)"`).FindAllStringSubmatch(page, -1)
	if len(links) == 0 {
		p.Fatalf("the page has no files: %s", page)
	}

	for _, link := range links {
		if !strings.HasPrefix(link[1], "/backup/") {
			p.Errorf("the page has the link %s", link[1])
			continue
		}
		p.send(http.MethodGet, strings.TrimSuffix(p.url, "/backup")+link[1], "", 200)
	}
}

// redirectsWithoutSlash loads the console under its path without the final slash.
func (p *proxiedBrowser) redirectsWithoutSlash() {
	p.Helper()

	if resp, _ := p.send(http.MethodGet, p.url, "", 200); resp.Request.URL.Path != "/backup/" {
		p.Errorf("got the page %s, want /backup/", resp.Request.URL.Path)
	}
}

// avoidsLostManager sends so many requests that a careless proxy would choose the lost manager for
// some. They have a body, because Caddy only repeats requests without one.
func (p *proxiedBrowser) avoidsLostManager() {
	p.Helper()

	for range 30 {
		p.send(http.MethodPost, p.url+"/v1/schedules/preview", `{"name":"preview","cron":"@daily"}`, 200)
	}
}

func (p *proxiedBrowser) login() {
	p.Helper()
	body, err := json.Marshal(object{"name": "admin", "password": p.password})
	check(p.T, err)
	resp, _ := p.send(http.MethodPost, p.url+"/v1/login", string(body), 200)

	cookies := resp.Cookies()
	if len(cookies) != 1 || cookies[0].Path != "/backup/" || !cookies[0].Secure {
		p.Errorf("the login sets the cookies %v", cookies)
	}
}

// seesPerson checks that the audit trail has the address of the person, not that of the proxy.
func (p *proxiedBrowser) seesPerson() {
	p.Helper()
	_, events := p.send(http.MethodGet, p.url+"/v1/events?action=session.create&limit=1", "", 200)
	if !strings.Contains(events, `"from `+person+`"`) {
		p.Errorf("the login is recorded as %s", events)
	}
}

// checkCalls creates an object, follows the answer to it, and downloads a file.
func (p *proxiedBrowser) checkCalls() {
	p.Helper()
	resp, _ := p.send(http.MethodPost, p.url+"/v1/clients",
		`{"name":"`+strings.ReplaceAll(p.Name(), "/", "-")+`"}`, 201)
	at, err := resp.Location()
	check(p.T, err)
	p.send(http.MethodGet, at.String(), "", 200)

	if _, data := p.send(http.MethodGet, p.url+"/v1/cluster/snapshot", "", 200); len(data) < 1000 {
		p.Errorf("the downloaded snapshot has %d bytes", len(data))
	}
}

// checkStream waits for the first event of the stream, which a buffering proxy would hold back.
func (p *proxiedBrowser) checkStream() {
	p.Helper()
	ctx, cancel := context.WithTimeout(p.Context(), 20*time.Second)
	defer cancel()

	r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+"/v1/stream?topics=clients", nil)
	check(p.T, err)
	resp, err := p.client.Do(r)
	check(p.T, err)
	defer resp.Body.Close()

	line, err := bufio.NewReader(resp.Body).ReadString('\n')
	if err != nil || resp.StatusCode != 200 {
		p.Errorf("the event stream: %s, %q, %v", resp.Status, line, err)
	}
}

// browser uses the console in Chromium.
func (p *proxiedBrowser) browser() {
	p.Helper()
	if _, err := exec.LookPath("chromium"); err != nil {
		p.Skip("SKIPPED: chromium was not found; install it to run this test")
	}
	if _, err := os.Stat("../../../ui/node_modules/playwright-core"); err != nil {
		p.Skip("SKIPPED: the console's packages are missing; run npm ci in ui")
	}

	address, err := p.client.Transport.(*http.Transport).DialContext(p.Context(), "tcp", "")
	check(p.T, err)
	defer address.Close()

	cmd := exec.CommandContext(p.monitor.ctx, "node", "e2e/below.mjs",
		"https://"+address.RemoteAddr().String()+"/backup")
	cmd.Dir = "../../../ui"
	cmd.Env = append(os.Environ(), "BCM_PASSWORD="+p.password)
	if out, err := output(cmd); err != nil {
		p.Errorf("the console in Chromium: %v\n%s", err, excerpt(out))
	}
}
