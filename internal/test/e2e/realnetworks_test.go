package e2e

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
	"bcm/pki"
)

var routedManagers = []string{"manager-1", "manager-2", "manager-3"}

const (
	routedPassword = "quiet-Harbour-42-lantern"
	streamModule   = "/usr/lib/nginx/modules/ngx_stream_module.so"
)

func TestDeadNameServers(t *testing.T) {
	g := newRoutedGrid(t)
	if g == nil {
		return
	}

	g.deadServers.Store(1)
	g.startManagers("advertise_host: HOST\n")
	g.setUp("https://manager-1:7443", g.ca(), "advertise_host: HOST\njoin: [TOKEN, manager-1]\n")
	g.works("one-dead")

	// The commands lose the manager of their login, too.
	g.deadServers.Store(2)
	g.nodes["manager-1"].stop(syscall.SIGKILL)
	g.restart("manager-2", "manager-3", "storage-1", "backup-1")
	g.works("all-dead")

	g.deadServers.Store(1)
	g.moveHost("storage-1")
	g.moveHost("sesam-1")
	g.restart("backup-1") // its open connections would have to time out first
	g.works("moved")
}

func TestBehindNAT(t *testing.T) {
	g := newRoutedGrid(t)
	if g == nil {
		return
	}

	g.hideInside(routedManagers...)
	g.startManagers("")
	g.setUp("https://manager-1:7443,https://manager-2:7443", g.ca(),
		fmt.Sprintf("join: [TOKEN, %[1]s0.2, %[1]s1.2, %[1]s2.2]\n", natNet))
	g.works("nat")

	for _, m := range routedManagers {
		g.reachesServer("https://" + m + ":7443")
	}

	// Only the saved addresses are left.
	g.write("backup-1.yaml", "")
	g.restart("backup-1")
	g.nodes["manager-1"].stop(syscall.SIGKILL)
	g.works("failover")
}

func TestBehindNginxAlone(t *testing.T) {
	if _, err := os.Stat(streamModule); err != nil {
		t.Skip("SKIPPED: nginx with its module stream was not found; install it to run this test")
	}

	g := newRoutedGrid(t)
	if g == nil {
		return
	}

	g.addHosts(insideNet, "example.com")
	g.hideInside("example.com")
	g.startManagers("path_prefix: /backup\ntrusted_proxies: [" + g.address("example.com") + "]\n")
	g.startNginx()

	const public = "https://example.com/backup"
	g.setUp(public, filepath.Join(g.dir, "public.pem"), "join: [TOKEN, example.com]\n")
	g.works("nginx")

	for range routedManagers { // nginx takes turns
		g.reachesServer(public)
		g.reachesServer("https://example.com:7443")
	}

	if out := g.bcm("operator debug --for 1s " + g.dir + "/debug.tar.gz"); strings.Contains(out, insideNet) {
		t.Errorf("a command has tried an inner address: %s", out)
	}
}

// routedGrid has three managers and a SEP sesam server inside. Two agents and the commands are outside.
type routedGrid struct {
	*routedNetwork
	bin   string
	nodes map[string]*process
}

// newRoutedGrid returns nil in the process that only passes on the result; see [inOwnNetwork].
func newRoutedGrid(t *testing.T) *routedGrid {
	t.Helper()
	testenv.Long(t, "it needs seven hosts")
	t.Parallel()
	for _, program := range []string{"nft", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("SKIPPED: %s was not found; install it to run this test", program)
		}
	}

	bin, simulator := binary(t), testenv.Program(t, "sesamsim")
	if !inOwnNetwork(t) {
		return nil
	}

	g := &routedGrid{newRoutedNetwork(t), bin, map[string]*process{}}
	g.addHosts(insideNet, routedManagers...)
	g.addHosts(insideNet, "sesam-1")
	g.addHosts(outsideNet, "storage-1", "backup-1", "desk")
	g.write("password", routedPassword)

	server := g.command("sesam-1", simulator, "--listen", "0.0.0.0:11401", "--password", routedPassword)
	g.monitor.start(t, "sesam-1", server).await(`("url")`)

	return g
}

func (g *routedGrid) ca() string { return filepath.Join(g.dir, "manager-1", "identity", "ca.pem") }

// line returns the arguments of a command of bcm. PASSWORD stands for the flag that gives it.
func (g *routedGrid) line(text string) []string {
	text = strings.ReplaceAll(text, "PASSWORD", "--password-file "+g.dir+"/password")
	return append([]string{g.bin}, strings.Fields(text)...)
}

func (g *routedGrid) bcm(line string) string {
	g.t.Helper()
	return g.must("desk", g.line(line)...)
}

// retry repeats a command until it succeeds.
func (g *routedGrid) retry(host, line string) {
	g.t.Helper()
	check(g.t, g.monitor.poll(func() error {
		_, err := g.run(host, g.line(line)...)
		return err
	}))
}

func (g *routedGrid) start(host, command, config string) {
	file := g.write(host+".yaml", strings.ReplaceAll(config, "HOST", host))
	line := g.line(command + " --config " + file + " --data-dir " + filepath.Join(g.dir, host))
	g.nodes[host] = g.monitor.start(g.t, host, g.command(host, line...))
}

func (g *routedGrid) restart(hosts ...string) {
	for _, host := range hosts {
		old := g.nodes[host]
		old.stop(syscall.SIGKILL)

		cmd := g.command(host)
		cmd.Args = old.cmd.Args
		g.nodes[host] = g.monitor.start(g.t, host, cmd)
	}
}

func (g *routedGrid) startManagers(config string) {
	g.t.Helper()
	g.start("manager-1", "manager --bootstrap-expect 1", config+"admin_password_file: "+g.dir+"/password\n")
	g.nodes["manager-1"].await(`(console) +https`)
	g.retry("manager-1", "login admin PASSWORD --cacert "+g.ca())

	token := g.must("manager-1", g.line("token create --roles cluster-manager --uses 2 --quiet")...)
	for _, m := range routedManagers[1:] {
		g.start(m, "manager --join "+token+",manager-1", config)
		g.retry("manager-1", "node show "+m)
	}

	g.retry("manager-1", "operator raft wait")
}

// startNginx runs the examples of the manual.
func (g *routedGrid) startNginx() {
	g.t.Helper()
	page, err := os.ReadFile("../../../docs/reference/network.md")
	check(g.t, err)
	examples := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindAllStringSubmatch(string(page), -1)

	writePair(g.t, g.dir)
	pair := filepath.Join(g.dir, "pair.pem")
	g.write("public.pem", strings.SplitAfter(logFile(pair)(), "END CERTIFICATE-----\n")[0])

	second := g.address("example.com") + "0"
	ipCommand(g.t, g.pids["example.com"], "address add "+second+"/24 dev eth0")

	config := "load_module " + streamModule + "; daemon off; pid pid; error_log stderr; events {}\n" +
		"http { access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; " +
		"uwsgi_temp_path d; scgi_temp_path e;\n" + examples[0][1] + "}\n" + examples[1][1]
	config = strings.NewReplacer("/etc/nginx/example.org.pem", pair, "/etc/nginx/example.org.key", pair,
		"/etc/nginx/bcm-ca.pem", g.ca(), "10.0.0.6", second).Replace(config)

	file := g.write("nginx.conf", config)
	g.monitor.start(g.t, "nginx", g.command("example.com", "nginx", "-p", g.dir, "-e", "stderr", "-c", file))
}

// setUp logs in from outside, and adds the agents, a task and the SEP sesam server.
func (g *routedGrid) setUp(address, ca, agentConfig string) {
	g.t.Helper()
	g.retry("desk", "login admin PASSWORD --addr "+address+" --cacert "+ca)

	var session struct{ Addr, Others []string }
	check(g.t, json.Unmarshal([]byte(logFile(g.dir+"/home/desk/.config/bcm/session.json")()), &session))
	if strings.Contains(fmt.Sprint(session), insideNet) {
		g.t.Errorf("the session has an inner address: %s", session)
	}

	for host, role := range map[string]string{"storage-1": "backup-storage", "backup-1": "backup-manager"} {
		token := g.bcm("token create --quiet --roles " + role)
		g.start(host, "agent --roles "+role, strings.ReplaceAll(agentConfig, "TOKEN", token))
		g.retry("desk", "node show "+host)
	}

	conn, err := tls.Dial("tcp", g.address("sesam-1")+":11401", &tls.Config{InsecureSkipVerify: true})
	check(g.t, err)
	defer conn.Close()

	g.bcm("node add sesam-1 --roles sesam-server --address https://sesam-1:11401 --user Administrator PASSWORD " +
		"--passthrough --fingerprint " + pki.Fingerprint(conn.ConnectionState().PeerCertificates[0]))
	g.retry("desk", "node mode sesam-1 managed --take-over")

	check(g.t, os.Mkdir(g.dir+"/source", 0o700))
	g.bcm("client add files")
	g.bcm("task add files --client files --path " + g.dir + "/source")
}

// works checks that a new user reaches the SEP sesam server, and that a new file can be restored.
func (g *routedGrid) works(name string) {
	g.t.Helper()
	g.retry("desk", "client update files --copies 1") // needs a leader
	g.bcm("user create " + name + " PASSWORD --group Operators")

	g.write("source/file", name)
	backup := g.bcm("backup run files --wait --quiet")
	target := filepath.Join(g.dir, "restored-"+name)
	g.bcm("backup restore " + backup + " --node backup-1 --target " + target)
	if got := g.must("desk", "find", target, "-name", "file", "-exec", "cat", "{}", "+"); got != name {
		g.t.Errorf("the restored file has %q, want %q", got, name)
	}

	check(g.t, g.monitor.poll(func() error { return g.logInAtServer("sesam-1", "https://127.0.0.1:11401", name) }))
	g.t.Logf("%s: a backup, a restore and a new user work", name)
}

func (g *routedGrid) logInAtServer(host, base, user string) error {
	body := fmt.Sprintf(`{"username":%q,"secret":%q,"type":"CLASSIC"}`, user, routedPassword)
	return g.curl(host, base+"/sep/api/v2/auth/login", "-H", "Content-Type: application/json", "-d", body)
}

// curl returns an error unless a request gets the status 200.
func (g *routedGrid) curl(host string, args ...string) error {
	out, err := g.run(host, append([]string{"curl", "-sSk", "-w", " %{http_code}"}, args...)...)
	if err == nil && !strings.HasSuffix(out, " 200") {
		err = fmt.Errorf("%s answers %s", args[0], out)
	}

	return err
}

// reachesServer checks that callers outside are not sent away from a base address.
func (g *routedGrid) reachesServer(base string) {
	g.t.Helper()
	session := logFile(g.dir + "/home/desk/.config/bcm/session.json")()
	token := regexp.MustCompile(`"token": "(.*)"`).FindStringSubmatch(session)[1]

	check(g.t, g.logInAtServer("desk", base+"/sesam/sesam-1", "Administrator"))
	check(g.t, g.curl("desk", base+"/v1/nodes/sesam-1/proxy/sep/api/v2/clients", "--oauth2-bearer", token))
}
