package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"bcm/cmd/bcm/bcmtest"
)

// The beginnings of the addresses in a [routedNetwork].
const (
	insideNet  = "10.1."
	outsideNet = "198.18."
	natNet     = "198.19." // of inside hosts, as seen from outside
)

// routedNetwork has hosts in namespaces. The test's own network is their router, and has their two
// name servers. Use it only after [inOwnNetwork].
type routedNetwork struct {
	t           *testing.T
	monitor     *monitor
	dir         string
	pids        map[string]string // of the processes that keep the hosts
	addresses   sync.Map          // by host
	deadServers atomic.Int32      // that many name servers are silent, beginning with the first
	hasNAT      atomic.Bool
}

func newRoutedNetwork(t *testing.T) *routedNetwork {
	t.Helper()
	n := &routedNetwork{t: t, dir: t.TempDir(), pids: map[string]string{}}
	n.monitor = newMonitor(t)
	check(t, os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0))

	// With this long timeout, a program that waits for a dead name server fails the test.
	config := "search other.test grid.test\noptions timeout:30\n"
	for i, ip := range []string{"10.0.0.1", "10.0.0.2"} {
		config += "nameserver " + ip + "\n"
		ipCommand(t, "", "address add "+ip+"/32 dev lo")
		conn, err := net.ListenPacket("udp", ip+":53")
		check(t, err)
		t.Cleanup(func() { conn.Close() })

		go dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
			if i >= int(n.deadServers.Load()) {
				w.WriteMsg(n.answer(question, w.RemoteAddr()))
			}
		}))
	}

	n.write("resolv.conf", config)
	return n
}

func (n *routedNetwork) answer(question *dns.Msg, from net.Addr) *dns.Msg {
	answer, q := new(dns.Msg).SetReply(question), question.Question[0]
	answer.Authoritative = true

	ip := n.address(strings.TrimSuffix(q.Name, ".grid.test."))
	if n.hasNAT.Load() && strings.HasPrefix(from.String(), outsideNet) {
		ip = strings.Replace(ip, insideNet, natNet, 1)
	}

	if ip == "" {
		answer.Rcode = dns.RcodeNameError
	} else if q.Qtype == dns.TypeA {
		record, _ := dns.NewRR(q.Name + " A " + ip)
		answer.Answer = []dns.RR{record}
	}

	return answer
}

func (n *routedNetwork) address(host string) string {
	found, _ := n.addresses.Load(host)
	ip, _ := found.(string)
	return ip
}

// write writes a file that all hosts see, and returns its path.
func (n *routedNetwork) write(name, content string) string {
	return bcmtest.WriteFile(n.t, filepath.Join(n.dir, name), content)
}

func (n *routedNetwork) addHosts(network string, names ...string) {
	n.t.Helper()
	for _, name := range names {
		keeper := exec.Command("sleep", "infinity")
		keeper.SysProcAttr = &syscall.SysProcAttr{
			Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWUTS,
		}
		n.monitor.start(n.t, "host "+name, keeper)

		pid, subnet := strconv.Itoa(keeper.Process.Pid), network+strconv.Itoa(len(n.pids))
		n.pids[name] = pid
		n.addresses.Store(name, subnet+".2")

		ipCommand(n.t, "", "link add name "+name+" type veth peer name eth0 netns "+pid,
			"address add "+subnet+".1/24 dev "+name, "link set dev "+name+" up")
		ipCommand(n.t, pid, "address add "+subnet+".2/24 dev eth0", "link set eth0 up", "link set lo up",
			"route add default via "+subnet+".1")
		n.must(name, "mount", "--bind", filepath.Join(n.dir, "resolv.conf"), "/etc/resolv.conf")
		n.must(name, "hostname", name)
	}
}

// moveHost gives a host another address, which its name follows.
func (n *routedNetwork) moveHost(name string) {
	subnet := strings.TrimSuffix(n.address(name), ".2")
	ipCommand(n.t, n.pids[name], "address flush dev eth0", "address add "+subnet+".3/24 dev eth0",
		"route replace default via "+subnet+".1")
	n.addresses.Store(name, subnet+".3")
}

// hideInside drops all connections from outside to inside addresses. Only the named hosts can
// still be reached, by one-to-one NAT.
func (n *routedNetwork) hideInside(except ...string) {
	n.t.Helper()
	rules := "table ip grid {\nchain filter { type filter hook forward priority 0\nct status dnat accept\n" +
		fmt.Sprintf("ip saddr %s0.0/16 ip daddr %s0.0/16 ct state new drop\n}\n", outsideNet, insideNet) +
		"chain translate { type nat hook prerouting priority -100\n"
	for _, host := range except {
		ip := n.address(host)
		rules += fmt.Sprintf("ip daddr %s dnat to %s\n", strings.Replace(ip, insideNet, natNet, 1), ip)
	}

	if out, err := output(exec.Command("nft", "-f", n.write("rules", rules+"}\n}\n"))); err != nil {
		n.t.Fatalf("nft: %v: %s", err, out)
	}
	n.hasNAT.Store(true)
}

func (n *routedNetwork) command(host string, args ...string) *exec.Cmd {
	cmd := exec.Command("nsenter", append([]string{"-n", "-m", "-u", "-t", n.pids[host]}, args...)...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + filepath.Join(n.dir, "home", host),
		"BCM_RAFT_HEARTBEAT=2s", "BCM_RAFT_ELECTION=2s", "BCM_RAFT_LEADER_LEASE=2s",
	}

	return cmd
}

// run runs a program on a host, and returns its output.
func (n *routedNetwork) run(host string, args ...string) (string, error) {
	out, err := output(n.command(host, append([]string{"timeout", fmt.Sprint(timeLimit.Seconds())}, args...)...))
	if err != nil {
		err = fmt.Errorf("%v on %s: %w: %s", args, host, err, out)
	}

	return strings.TrimSpace(out), err
}

func (n *routedNetwork) must(host string, args ...string) string {
	n.t.Helper()
	out, err := n.run(host, args...)
	check(n.t, err)
	return out
}
