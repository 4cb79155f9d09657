package main

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

// process is the program in a process of its own.
type process struct {
	*testEnv
	cmd   *exec.Cmd
	ready readyLine
	log   *os.File
}

// spawn starts the program and waits for its ready line.
func spawn(t *testing.T, args ...string) *process {
	t.Helper()
	cmd := exec.CommandContext(context.Background(), os.Args[0], append([]string{"--listen=127.0.0.1:0"}, args...)...)
	cmd.Env = append(os.Environ(), runAsServer+"=1", endsAtOnce)
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}

	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	p := &process{cmd: cmd, log: log}
	t.Cleanup(func() {
		log.Close()
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	})

	lines := bufio.NewReader(out)
	line, err := lines.ReadString('\n')
	if err != nil {
		t.Fatalf("no ready line: %v, log %s", err, p.logged())
	}
	if err := json.Unmarshal([]byte(line), &p.ready); err != nil {
		t.Fatalf("%q: %v", line, err)
	}

	go func() { _, _ = io.Copy(io.Discard, lines) }()
	p.testEnv = &testEnv{
		T:    t,
		http: trustAny(),
		base: p.ready.URL,
		auth: basic(p.ready.Admin, p.ready.Password),
	}
	t.Cleanup(p.http.CloseIdleConnections)

	return p
}

func (p *process) logged() string {
	b, err := os.ReadFile(p.log.Name())
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// stop sends a signal and checks that the program ends without an error.
func (p *process) stop(s os.Signal) {
	p.Helper()
	p.http.CloseIdleConnections()
	if err := p.cmd.Process.Signal(s); err != nil {
		p.Fatal(err)
	}
	if err := p.cmd.Wait(); err != nil {
		p.Fatalf("%v, log %s", err, p.logged())
	}
}

func TestProcess(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	file := filepath.Join(dir, "ready.json")
	p := spawn(t, "--listen="+testenv.ReserveAddress(t),
		"--ready-file="+file, "--data-dir="+dir, "--demo", "--name=s1", "--admin=root", "--password=pass")

	written, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	var keys map[string]any
	err = json.Unmarshal(written, &keys)
	if err != nil || len(keys) != 4 {
		t.Errorf("ready file %s: got %v, want no error and len(keys) 4", written, err)
	}

	var again readyLine
	err = json.Unmarshal(written, &again)
	if err != nil || again != p.ready {
		t.Errorf("the file has %v, the line %v", again, p.ready)
	}

	switch {
	case p.ready.PID != p.cmd.Process.Pid:
		t.Errorf("ready: p.ready.PID = %v, want %v", p.ready.PID, p.cmd.Process.Pid)
	case p.ready.Admin != "root":
		t.Errorf("ready: p.ready.Admin = %q, want root", p.ready.Admin)
	case p.ready.Password != "pass":
		t.Errorf("ready: p.ready.Password = %q, want pass", p.ready.Password)
	case !strings.HasPrefix(p.ready.URL, "https://127.0.0.1:"):
		t.Errorf("ready: p.ready.URL = %q, want it to begin with https://127.0.0.1:", p.ready.URL)
	}

	p.get("server/info").wantMembers(`{"name":"s1"}`)
	p.get(controlPath+"status").wantError(404, "CLIENT_ERROR_NOT_FOUND")
	p.post("clients/create", `{"name":"kept"}`)
	p.stop(syscall.SIGTERM)

	// The password is changed, then the program is killed.
	p = spawn(t, "--ready-file="+file, "--data-dir="+dir, "--admin=root", "--password=pass")
	if p.ready.URL != again.URL {
		t.Errorf("at %s after a restart, before at %s", p.ready.URL, again.URL)
	}

	p.get("clients").wantColumn("name", `["s1","web-1","db-1","mail-1","kept"]`)
	p.post("users/update", `{"name":"root","password":"new"}`)
	if err := p.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}

	_ = p.cmd.Wait() // killed, so the error is expected

	p = spawn(t, "--data-dir="+dir, "--admin=root", "--password=pass")
	if p.ready.Password != "" {
		t.Errorf("an outdated password is in the ready line: got %v, want no Password", p.ready)
	}

	p.as(basic("root", "new")).get("clients").wantColumn("name", `["s1","web-1","db-1","mail-1","kept"]`)
	p.stop(os.Interrupt)
}

// TestReloadBySignal tests the equivalent of "sm_main reload rmi".
func TestReloadBySignal(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	p := spawn(t, "--data-dir="+dir)
	want := writePair(t, filepath.Join(dir, "ini", "ssl"))
	cmd := exec.CommandContext(context.Background(), os.Args[0], "reload", "--data-dir", dir)

	cmd.Env = append(os.Environ(), runAsServer+"=1", endsAtOnce)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v %s", err, out)
	}

	p.eventually("the new certificate is served", func() bool { return p.fingerprintAt(p.ready.URL) == want })
	write(t, filepath.Join(dir, "ini", "ssl", "sesam.https.key"), "nonsense")
	if err := p.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}

	p.eventually("the failure is in the log", func() bool {
		return strings.Contains(p.logged(), "the certificate was not changed")
	})

	if got := p.fingerprintAt(p.ready.URL); got != want {
		t.Errorf("served %s after a bad reload, want %s", got, want)
	}

	p.stop(syscall.SIGTERM)
}

// eventually waits for a condition in another process, which has a real clock.
func (env *testEnv) eventually(what string, holds func() bool) {
	env.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()

	late := time.After(20 * time.Second)
	for !holds() {
		select {
		case <-tick.C:
		case <-late:
			env.Fatalf("not seen in time: %s", what)
		}
	}
}

func TestBadCommandLines(t *testing.T) {
	unreadable := filepath.Join(t.TempDir(), "p.json")
	write(t, unreadable, `{"nonsense":1}`)

	// A killed server has left its pid, which another process has now: this one.
	killed, hup := t.TempDir(), make(chan os.Signal, 1)
	write(t, filepath.Join(killed, "sesamsim.pid"), strconv.Itoa(os.Getpid()))
	signal.Notify(hup, syscall.SIGHUP)
	defer signal.Stop(hup)

	for _, args := range [][]string{
		{"--release=4.4"},
		{"--timezone=Nowhere"},
		{"-z=x"},
		{"--password-policy=x"},
		{"--log-level=loud"},
		{"--fault-errors=2"},
		{"--backup-ends=BROKEN=1"},
		{"--password="},
		{"--session-ttl=0s"},
		{"--profile=/nowhere"},
		{"--profile=" + unreadable},
		{"--lacks=users"},
		{"--branch=paris"},
		{"--branch=munich", "--demo"},
		{"--tasks=-1"},
		{"--data-cert=x"},
		{"--nonsense"},
		{"nonsense"},
		{"--listen=nowhere:x"},
		{"reload"},
		{"reload", "--data-dir=" + t.TempDir()},
		{"reload", "--data-dir=" + killed},
		{"--data-dir=/dev/null/x"},
	} {
		c := newCommand()
		c.SetArgs(append([]string{"--log-level=off"}, args...))
		if args[0] == "reload" {
			c.SetArgs(args)
		}

		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		if err := c.ExecuteContext(ctx); err == nil {
			t.Errorf("%v was accepted", args)
		}

		cancel()
	}
}
