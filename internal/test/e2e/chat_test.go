package e2e

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

// chatService is a chat service with the limits that it publishes.
type chatService struct {
	url     string
	size    int           // of a message
	pause   time.Duration // between two messages to one chat
	success string
}

var chatServices = map[string]chatService{
	"api.telegram.org": {
		url:     "telegram://123456789:" + strings.Repeat("t", 35) + "@telegram?chats=@gone,@ops&parsemode=Markdown",
		size:    4096,
		pause:   3 * time.Second,
		success: `{"ok":true}`,
	},
	"hooks.slack.com": {
		url:     "slack://hook:T00000000-B00000000-" + strings.Repeat("X", 24) + "@webhook",
		size:    40_000,
		pause:   time.Second,
		success: "ok",
	},
	"discord.com": {url: "discord://token@123", size: 6000, pause: 2 * time.Second},
	"ntfy.sh": {
		url:     "ntfy://ntfy.sh/ops",
		size:    4096,
		pause:   5 * time.Second,
		success: "{}",
	},
	"api.pushover.net": {
		url:     "pushover://shoutrrr:token@user/",
		size:    1024,
		pause:   5 * time.Second,
		success: `{"status":1}`,
	},
}

// chatProxy is an HTTP proxy that answers for all chat services itself.
type chatProxy struct {
	trust *tls.Config

	mu     sync.Mutex
	next   map[string]time.Time // when each host takes a message again
	alerts map[string]int       // the number of alerts that each host has got
}

// newChatProxy returns a proxy, and the environment with which a manager uses it.
func newChatProxy(t *testing.T) (p *chatProxy, variables []string) {
	public, key, err := ed25519.GenerateKey(nil)
	check(t, err)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	for host := range chatServices {
		template.DNSNames = append(template.DNSNames, host)
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	check(t, err)

	file := filepath.Join(t.TempDir(), "ca.pem")
	check(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))

	p = &chatProxy{
		trust:  &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}},
		next:   make(map[string]time.Time),
		alerts: make(map[string]int),
	}

	server := httptest.NewServer(p)
	t.Cleanup(server.Close)

	return p, []string{"HTTPS_PROXY=" + server.URL, "NO_PROXY=none", "SSL_CERT_FILE=" + file}
}

// ServeHTTP opens a tunnel, and answers one request in it.
func (p *chatProxy) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	plain, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}

	fmt.Fprint(plain, "HTTP/1.1 200 OK\r\n\r\n")
	conn := tls.Server(plain, p.trust)
	defer conn.Close()

	r, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}

	answer := httptest.NewRecorder()
	p.answer(answer, r.Host, body)
	_ = answer.Result().Write(conn) //nolint:errcheck,bodyclose // the sender reports a lost answer
}

// andMore matches the end of a subject with several alerts.
var andMore = regexp.MustCompile(`\(and (\d+) more\)`)

func (p *chatProxy) answer(w http.ResponseWriter, host string, body []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()

	service, text := chatServices[host], textOfChat(host, body)
	if _, ok := p.next[host]; !ok {
		p.next[host] = time.Now().Add(service.pause) // other programs have used up the rate
	}

	switch wait := time.Until(p.next[host]); {
	case strings.Contains(string(body), "@gone"), strings.Contains(string(body), "parse_mode"):
		http.Error(w, `{"ok":false,"description":"Bad Request"}`, http.StatusBadRequest)
	case len(text) > service.size:
		http.Error(w, `{"ok":false,"description":"message is too long"}`, http.StatusBadRequest)
	case wait > 0:
		w.Header().Set("Retry-After", strconv.Itoa(int(wait.Seconds())+1))
		http.Error(w, `{"ok":false,"description":"Too Many Requests"}`, http.StatusTooManyRequests)
	default:
		p.next[host] = time.Now().Add(service.pause)
		p.alerts[host]++
		if match := andMore.FindStringSubmatch(text); match != nil {
			more, _ := strconv.Atoi(match[1]) //nolint:errcheck // it has only digits
			p.alerts[host] += more
		}

		if service.success == "" {
			w.WriteHeader(http.StatusNoContent)
		}

		fmt.Fprint(w, service.success)
	}
}

// textOfChat returns the text in a request, or all of it if its form is not known.
func textOfChat(host string, body []byte) string {
	var telegram struct{ Text string }
	if host == "api.telegram.org" && json.Unmarshal(body, &telegram) == nil {
		return telegram.Text
	}
	form, err := url.ParseQuery(string(body))
	if err == nil && form.Has("message") {
		return form.Get("message")
	}

	return string(body)
}

// With the default timing, 500 failed backups reach every chat within two minutes, and once.
func TestMassFailureReachesChats(t *testing.T) {
	testenv.Long(t, "it waits for the default pauses of notifications")
	t.Parallel()

	if !inOwnNetwork(t) {
		return
	}

	const tasks = 500
	proxy, variables := newChatProxy(t)
	g := plannedGrid(t)
	g.variables = append(variables, patientRaft...)
	g.startForTest("--demo=false", "--managers", "1", "--backup-managers", "0", "--storages", "0")
	g.simulate("storage", 2, "backup-storage", 0)
	g.simulate("backup", 4, "backup-manager", 1)

	for host, service := range chatServices {
		g.mustRun("receiver", "create", host, "--chat", service.url, "--alert", "backup_failed", "--untested")
	}

	began := time.Now()
	g.forEach(0, tasks, func(i int) error { return g.backUpNew(fmt.Sprint("task_", i)) })
	g.awaitTotal("/v1/backups?status=failed", tasks)
	failed := time.Now()

	eachOnce := func(context.Context) error {
		proxy.mu.Lock()
		defer proxy.mu.Unlock()

		for host := range chatServices {
			if proxy.alerts[host] != tasks {
				return fmt.Errorf("got the alerts %v, want %d at each service", proxy.alerts, tasks)
			}
		}

		return nil
	}
	if err := poll(g.monitor.ctx, 2*time.Minute, eachOnce); err != nil {
		t.Fatalf("%v\n%s", err, g.mustRun("notification", "list"))
	}

	t.Logf("the backups failed within %v, and all were told %v later", failed.Sub(began), time.Since(failed))

	// Telegram's deleted chat is tried again, without the other one.
	g.eventually("a second attempt", func() error {
		var list struct{ Items []struct{ Attempts int } }
		g.mustCall(http.MethodGet, "/v1/notifications?status=queued", nil, &list)
		if len(list.Items) == 0 || list.Items[0].Attempts < 2 {
			return fmt.Errorf("got %+v, want two attempts", list.Items)
		}

		return nil
	})

	check(t, eachOnce(t.Context()))
}
