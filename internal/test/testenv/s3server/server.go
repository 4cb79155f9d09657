package s3server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/testenv"
)

// Kind is the name of a server's program.
type Kind string

// The servers that tests can use.
const (
	MinIO     Kind = "minio"
	Versitygw Kind = "versitygw" // only in make test-release

	// These two are not part of [Each], and have no further users.
	Garage Kind = "garage"  // keeps no versions
	Ceph   Kind = "radosgw" // only in make test-systems
)

// Region is the region of all servers but Garage. They refuse requests for others.
const Region = "us-east-1"

const startTimeout = 3 * time.Minute // on a busy machine

// ErrNotInstalled says that a server's program was not found.
var ErrNotInstalled = errors.New("is not installed; make s3-servers builds it")

// Server is a running S3 server.
type Server struct {
	Kind      Kind
	Endpoint  string // https://127.0.0.1:PORT
	CAFile    string
	AccessKey string // of the administrator
	SecretKey string

	dir         string
	region      string
	front       *http.Server // nil unless it is behind a proxy
	authority   []byte       // PEM
	certificate tls.Certificate
	transport   *http.Transport
	stop        func()
}

var shared = map[Kind]func() (*Server, error){
	MinIO:     sync.OnceValues(func() (*Server, error) { return Start(MinIO) }),
	Versitygw: sync.OnceValues(func() (*Server, error) { return Start(Versitygw) }),
	Garage:    sync.OnceValues(func() (*Server, error) { return Start(Garage) }),
	Ceph:      sync.OnceValues(func() (*Server, error) { return Start(Ceph) }),
}

// Shared returns the process's server of a kind. It skips the test if the server isn't installed or
// isn't part of this run. Don't call it in a synctest bubble.
func Shared(t testing.TB, kind Kind) *Server {
	t.Helper()

	if kind == Versitygw || kind == Ceph {
		testenv.Long(t, "a further S3 server")
	}

	server, err := shared[kind]()
	if errors.Is(err, ErrNotInstalled) {
		t.Skipf("SKIPPED: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}

	return server
}

// Each runs a subtest for each kind of server.
func Each(t *testing.T, test func(t *testing.T, server *Server)) {
	t.Helper()

	for _, kind := range []Kind{MinIO, Versitygw} {
		t.Run(string(kind), func(t *testing.T) { test(t, Shared(t, kind)) })
	}
}

// Start starts a server with its data in a temporary directory. Both go away with [Server.Close] or
// with this process, even if it is killed.
func Start(kind Kind) (*Server, error) {
	program, err := findProgram(kind)
	if err != nil {
		return nil, err
	}

	address, release, err := testenv.HoldPort("127.0.0.1")
	if err != nil {
		return nil, err
	}
	defer release()

	dir, err := os.MkdirTemp("", "bcm-s3-")
	if err != nil {
		return nil, err
	}

	s := &Server{
		Kind:      kind,
		Endpoint:  "https://" + address.String(),
		CAFile:    filepath.Join(dir, "ca.pem"),
		AccessKey: "administrator",
		SecretKey: rand.Text(),
		dir:       dir,
		region:    Region,
	}

	if err := s.start(program, address.String()); err != nil {
		return nil, errors.Join(fmt.Errorf("starting %s: %w", program, err), os.RemoveAll(dir))
	}

	return s, nil
}

// Reopen runs MinIO without TLS on a copy of the folder that another server has left, until the
// test ends. It skips the test if MinIO isn't installed.
func Reopen(t testing.TB, folder, address, accessKey, secretKey string) {
	t.Helper()

	program, err := findProgram(MinIO)
	if err != nil {
		t.Skipf("SKIPPED: %v", err)
	}

	s := &Server{
		Kind:      MinIO,
		Endpoint:  "http://" + address,
		AccessKey: accessKey,
		SecretKey: secretKey,
		dir:       t.TempDir(),
		region:    Region,
		transport: new(http.Transport),
	}

	if err := os.CopyFS(filepath.Join(s.dir, "data"), os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	if err := s.run(s.command(program, address)); err != nil {
		t.Fatalf("starting %s: %v", program, err)
	}

	t.Cleanup(s.Close)
}

// Close stops the server and removes its data.
func (s *Server) Close() {
	s.transport.CloseIdleConnections()
	if s.front != nil {
		_ = s.front.Close() // nothing is lost
	}

	s.stop()
}

// findProgram looks on the PATH, and then in the folder into which make installs tools.
func findProgram(kind Kind) (string, error) {
	if path, err := exec.LookPath(string(kind)); err == nil {
		return path, nil
	}

	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if path, err := exec.LookPath(filepath.Join(dir, ".stamps", "tools", string(kind))); err == nil {
			return path, nil
		}
	}

	return "", fmt.Errorf("%s %w", kind, ErrNotInstalled)
}

func (s *Server) start(program, address string) error {
	for _, name := range []string{"certs", "data", "versions", "users"} {
		if err := os.Mkdir(filepath.Join(s.dir, name), 0o700); err != nil {
			return err
		}
	}

	if err := s.writeCertificate(); err != nil {
		return err
	}

	if scripts[s.Kind] != "" {
		return s.runScript(program, address)
	}

	return s.run(s.command(program, address))
}

// run starts the server on its directory, and waits until it is ready.
func (s *Server) run(cmd *exec.Cmd) error {
	log, err := os.Create(filepath.Join(s.dir, "log"))
	if err != nil {
		return err
	}
	defer log.Close()

	cmd.Dir = s.dir
	cmd.Stdout, cmd.Stderr = log, log

	running, err := s.supervise(cmd)
	if err != nil {
		return err
	}

	if err := s.awaitReady(running); err != nil {
		output, _ := io.ReadAll(io.NewSectionReader(log, 0, 8<<10))
		s.Close()

		return fmt.Errorf("%w\n%s", err, output)
	}

	return nil
}

// command returns the server's command. It inherits no environment, so it knows no proxies or keys.
func (s *Server) command(program, address string) *exec.Cmd {
	in := func(name string) string { return filepath.Join(s.dir, name) }

	if s.Kind == Versitygw {
		cmd := exec.CommandContext(context.Background(), program,
			"--port", address, "--region", Region, "--keep-alive", "--quiet", "--iam-dir", in("users"),
			"--cert", in(certificateFile), "--key", in(keyFile),
			"posix", "--versioning-dir", in("versions"), in("data"))

		cmd.Env = []string{"ROOT_ACCESS_KEY=" + s.AccessKey, "ROOT_SECRET_KEY=" + s.SecretKey}

		return cmd
	}

	cmd := exec.CommandContext(context.Background(), program,
		"server", "--address", address, "--quiet", "--certs-dir", in("certs"), in("data"))
	cmd.Env = []string{
		"HOME=" + s.dir,
		"MINIO_ROOT_USER=" + s.AccessKey,
		"MINIO_ROOT_PASSWORD=" + s.SecretKey,
		"MINIO_SITE_REGION=" + Region,
		"MINIO_PROMETHEUS_AUTH_TYPE=public",
		"MINIO_BROWSER=off",
		"MINIO_UPDATE=off",
		"MINIO_CALLHOME_ENABLE=off",
		"MINIO_SCANNER_SPEED=slowest",
		"MINIO_CI_CD=on", // reserves less memory
	}

	return cmd
}

// supervise starts the server so that it can't outlive this process, and a shell that removes the
// directory after the server's end. The context ends with the server.
func (s *Server) supervise(server *exec.Cmd) (context.Context, error) {
	readEnd, writeEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer readEnd.Close()
	defer writeEnd.Close()

	// The pipe closes when the server is gone. In a group of its own, the shell survives Ctrl-C.
	cleaner := exec.CommandContext(context.Background(), "sh", "-c", `read -r _; rm -rf "$0"`, s.dir)
	cleaner.Stdin, cleaner.SysProcAttr = readEnd, &syscall.SysProcAttr{Setpgid: true}

	if err := cleaner.Start(); err != nil {
		return nil, err
	}

	server.ExtraFiles = []*os.File{writeEnd}
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	running, ended := context.WithCancel(context.Background())
	started := make(chan error)

	go func() {
		runtime.LockOSThread()         // the signal comes when the thread that started the server ends
		defer runtime.UnlockOSThread() // or the thread ends, and with it the other processes that it has started
		defer ended()

		started <- server.Start()

		_ = server.Wait()
		_ = cleaner.Wait()
	}()

	s.stop = func() {
		_ = server.Process.Kill()
		<-running.Done()
	}

	return running, <-started
}

func (s *Server) awaitReady(running context.Context) error {
	ctx, cancel := context.WithTimeout(running, startTimeout)
	defer cancel()

	for {
		_, err := s.call(ctx, http.MethodGet, "/", nil)
		if err == nil && s.Kind == MinIO {
			err = s.awaitMinIOUsers(ctx)
		}
		if err == nil && s.front != nil {
			_, err = os.Stat(filepath.Join(s.dir, readyFile))
		}
		if err == nil {
			return nil
		}

		if backoff.Sleep(ctx, 50*time.Millisecond) != nil {
			return fmt.Errorf("the server didn't become ready: %w", err)
		}
	}
}

// awaitMinIOUsers waits until MinIO has loaded its users. It accepts new ones before that, but then
// may forget their rights. The list of groups is only sent after the loading.
func (s *Server) awaitMinIOUsers(ctx context.Context) error {
	_, err := s.call(ctx, http.MethodGet, "/minio/admin/v3/groups", nil)

	return err
}
