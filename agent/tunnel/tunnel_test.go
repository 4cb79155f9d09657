package tunnel

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/internal/splice"
	"bcm/internal/test/testenv"
)

// echo sends back what it receives.
func echo(c net.Conn) { _, _ = io.Copy(c, c) }

// noise returns random data that depends only on the seed.
func noise(seed byte, n int64) io.Reader {
	return io.LimitReader(rand.NewChaCha8([32]byte{seed}), n)
}

func digest(t testing.TB, r io.Reader) [32]byte {
	t.Helper()
	sum := sha256.New()
	if _, err := io.Copy(sum, r); err != nil {
		t.Error(err)
	}

	return [32]byte(sum.Sum(nil))
}

// Data arrives complete in both directions at once, and each direction ends separately.
func TestBothDirections(t *testing.T) {
	const size = 64 << 20
	got := make(chan [32]byte, 1)
	env, _, dial := oneServer(t, func(c net.Conn) {
		sent := make(chan struct{})
		go func() {
			defer close(sent)
			if _, err := io.Copy(c, noise(2, size)); err != nil {
				t.Error(err)
			}
		}()

		got <- digest(t, c) // until the manager closes its direction
		<-sent
	})

	c := dial()
	var back [32]byte
	var both sync.WaitGroup
	both.Go(func() { back = digest(t, c) })

	if _, err := io.Copy(c, noise(1, size)); err != nil {
		t.Fatal(err)
	}
	if err := splice.CloseWrite(c); err != nil {
		t.Fatal(err)
	}

	both.Wait()
	if back != digest(t, noise(2, size)) || <-got != digest(t, noise(1, size)) {
		t.Error("the received data differs")
	}
	s := env.hub.Stats()
	switch {
	case len(s) != 1:
		t.Errorf("s = %+v, want a length of 1", s)
	case !s[0].Open:
		t.Error("s[0].Open = false, want true")
	case s[0].Streams != 1:
		t.Errorf("s[0].Streams = %v, want 1", s[0].Streams)
	case s[0].To < size:
		t.Errorf("s[0].To = %v, want at least %v", s[0].To, size)
	case s[0].From < size:
		t.Errorf("s[0].From = %v, want at least %v", s[0].From, size)
	}
}

func TestResponseAfterHalfClose(t *testing.T) {
	_, _, dial := oneServer(t, func(c net.Conn) {
		data, _ := io.ReadAll(c)
		_, _ = fmt.Fprintf(c, "got %s", data)
	})

	c := dial()
	_, _ = io.WriteString(c, "a question")
	if err := splice.CloseWrite(c); err != nil {
		t.Fatal(err)
	}
	if got := all(t, c); got != "got a question" {
		t.Errorf("got %q, want %q", got, "got a question")
	}
}

// A client that reads nothing doesn't block other streams, and the server's writes fail when
// the client closes the connection.
func TestSlowReaderBlocksNoOther(t *testing.T) {
	endless := make(chan error, 1)
	_, _, dial := oneServer(t, func(c net.Conn) {
		kind := make([]byte, 1)
		if _, err := io.ReadFull(c, kind); err != nil {
			return
		}

		if kind[0] == 'e' {
			echo(c)
			return
		}

		_, err := io.Copy(c, noise(1, 1<<40))
		endless <- err
	})

	stuck := dial()
	_, _ = io.WriteString(stuck, "s")
	var many sync.WaitGroup
	for i := range 50 {
		c := dial()
		many.Go(func() {
			text := strings.Repeat(fmt.Sprint(i, "-"), 10_000)
			go func() {
				_, _ = io.WriteString(c, "e"+text)
				_ = splice.CloseWrite(c)
			}()

			if got := all(t, c); got != text {
				t.Errorf("%d of %d bytes came back", len(got), len(text))
			}
		})
	}

	many.Wait()
	stuck.Close()
	if err := <-endless; err == nil {
		t.Error("the server could send everything")
	}
}

func TestDeadlines(t *testing.T) {
	_, _, dial := oneServer(t, echo)
	c := dial()
	if err := c.SetReadDeadline(time.Now().Add(-time.Second)); err != nil {
		t.Fatal(err)
	}

	_, err := c.Read(make([]byte, 1))
	timeout, ok := errors.AsType[net.Error](err)
	if !ok || !timeout.Timeout() {
		t.Errorf("%v", err)
	}
	if err := c.SetReadDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}

	_, _ = io.WriteString(c, "x")
	if _, err := io.ReadFull(c, make([]byte, 1)); err != nil {
		t.Error(err)
	}
}

// If the node fails, open connections fail at once. New ones work when the node is back.
func TestNodeFailure(t *testing.T) {
	env, o, dial := oneServer(t, echo)
	c := dial()
	tunnel := c.(*conn).Session()
	o.Close()
	_, err := c.Read(make([]byte, 1))
	if err == nil || errors.Is(err, io.EOF) {
		t.Errorf("a connection through a stopped node: %v", err)
	}

	<-tunnel.CloseChan() // the connection may fail before the hub has noticed the end of its tunnel

	host, port := env.origin(echo)
	waiting := make(chan error, 1)
	go func() { // starts before the node is back
		c, err := env.hub.Dial(t.Context(), "n1", "v2", port)
		if err == nil {
			c.Close()
		}
		waiting <- err
	}()

	o = env.node("n1", map[string]string{"v2": host})
	o.Keep([]fsm.Peer{env.peer})
	if err := <-waiting; err != nil {
		t.Error(err)
	}

	old, err := env.hub.Dial(t.Context(), "n1", "v2", port)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()

	o.Keep(nil)
	again := env.node("n1", map[string]string{"v2": host}) // replaces a tunnel whose end nobody has noticed
	again.Keep([]fsm.Peer{env.peer})
	_, err = old.Read(make([]byte, 1))
	if err == nil || errors.Is(err, io.EOF) {
		t.Errorf("through the replaced tunnel: %v", err)
	}

	if dialled, err := env.hub.Dial(t.Context(), "n1", "v2", port); err != nil {
		t.Error(err)
	} else {
		dialled.Close()
	}
}

func TestRefusals(t *testing.T) {
	env, _, _ := oneServer(t, echo)
	host, port := env.origin(echo)
	nobody := testenv.ReservePort(t, host).Port()
	for _, tt := range []struct {
		server string
		port   uint16
		want   string
	}{
		{"v9", port, "server v9 is not reached through this node"},
		{"v1", nobody, "connection refused"},
		{strings.Repeat("x", 1<<13), port, "longer"},
	} {
		_, err := env.hub.Dial(t.Context(), "n1", tt.server, tt.port)
		op, ok := errors.AsType[*net.OpError](err)
		switch {
		case !ok:
			t.Errorf("%.9s: got %v, want a *net.OpError", tt.server, err)
		case op.Op != "dial":
			t.Errorf("%.9s: op.Op = %q, want dial", tt.server, op.Op)
		case !strings.Contains(err.Error(), tt.want):
			t.Errorf("%.9s: err = %q, want it to contain %q", tt.server, err.Error(), tt.want)
		}
	}

	if s := env.hub.Stats(); s[0].Streams != 0 {
		t.Errorf("%d streams were left open", s[0].Streams)
	}
}

// A tunnel that the Hub hasn't requested is refused.
func TestUnrequestedTunnel(t *testing.T) {
	env, _, dial := oneServer(t, echo)
	dial()
	conn, err := env.node("n2", nil).cfg.DialManager(t.Context(), env.peer)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("it was accepted: got %v, want %v", err, io.EOF)
	}
	s := env.hub.Stats()
	if len(s) != 1 || s[0].Node != "n1" {
		t.Errorf("got %+v, want len(s) 1 and s[0].Node n1", s)
	}
}

// An unused tunnel is closed after a while and opened again only when needed.
func TestIdleTunnelIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipes()
		env := newTestEnv(t, time.Minute, p)
		near, far := net.Pipe()
		o := env.node("n1", nil)
		o.cfg.DialServer = func(context.Context, string, uint16) (net.Conn, error) { return wholePipe{near}, nil }
		go echo(far)
		o.Keep([]fsm.Peer{env.peer}) // outdated request, so the Hub refuses the tunnel
		time.Sleep(10 * time.Second)

		if s := env.hub.Stats(); len(s) != 0 {
			t.Errorf("got %+v, want none", s)
		}

		begun := time.Now()
		c, err := env.hub.Dial(t.Context(), "n1", "v1", 1)
		if err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begun); took > maxRetry {
			t.Errorf("opened after %v", took)
		}

		time.Sleep(time.Hour) // a silent connection still counts as in use
		wanted, open := env.wanted("n1")
		if !wanted || !open {
			t.Errorf("while in use: wanted %v, open %v", wanted, open)
		}

		c.Close()
		time.Sleep(time.Minute - time.Second)
		wanted, open = env.wanted("n1")
		if !wanted || !open {
			t.Errorf("before the timeout: wanted %v, open %v", wanted, open)
		}

		time.Sleep(2 * time.Second)
		wanted, open = env.wanted("n1")
		if wanted || open {
			t.Errorf("after the timeout: wanted %v, open %v", wanted, open)
		}

		o.Keep(nil)
		time.Sleep(time.Minute)
		s := env.hub.Stats()
		if len(s) != 1 || s[0].Open {
			t.Errorf("%+v", s)
		}

		stopAll(t, env, o, p)
	})
}

// wholePipe has a CloseWrite that closes both directions.
type wholePipe struct{ net.Conn }

func (p wholePipe) CloseWrite() error { return p.Close() }

// stopAll stops everything in a bubble and waits for its goroutines.
func stopAll(t *testing.T, env *testEnv, o *Opener, p *pipes) {
	t.Helper()
	o.Close()
	env.hub.Close()
	p.Close()
	time.Sleep(time.Minute)
	synctest.Wait()
}

func TestTunnelTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipes()
		env := newTestEnv(t, time.Minute, p)
		begun := time.Now()
		_, err := env.hub.Dial(t.Context(), "n1", "v1", 1)
		switch {
		case err == nil:
			t.Error("got no error, want one")
		case !strings.Contains(err.Error(), "no tunnel within 3s"):
			t.Errorf("err = %q, want it to contain %q", err.Error(), "no tunnel within 3s")
		case time.Since(begun) != openTimeout:
			t.Errorf("time.Since(begun) = %v, want %v", time.Since(begun), openTimeout)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		begun = time.Now()
		_, err = env.hub.Dial(ctx, "n1", "v1", 1)
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(begun) != time.Second {
			t.Errorf("%v after %v", err, time.Since(begun))
		}

		p.Close()
	})
}

// Dial doesn't wait longer than its context or requestTimeout for a node that accepts a stream
// but never replies.
func TestSilentNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipes()
		env := newTestEnv(t, time.Minute, p)
		o := env.node("n1", nil)
		o.cfg.DialServer = func(ctx context.Context, _ string, _ uint16) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}

		o.Keep([]fsm.Peer{env.peer})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		if _, err := env.hub.Dial(ctx, "n1", "v1", 1); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want %v", err, context.DeadlineExceeded)
		}

		begun := time.Now()
		_, err := env.hub.Dial(t.Context(), "n1", "v1", 1)
		if err == nil || time.Since(begun) > requestTimeout {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
		if s := env.hub.Stats(); s[0].Streams != 0 {
			t.Errorf("%d streams were left open", s[0].Streams)
		}

		stopAll(t, env, o, p)
	})
}

// Any data at the start of a stream is either a valid request or refused.
func FuzzReadMessage(f *testing.F) {
	var b bytes.Buffer
	if err := writeMessage(&b, request{"v1", 11401}); err != nil {
		f.Fatal(err)
	}

	f.Add(b.Bytes())
	f.Add([]byte{0xff, 0xff})
	f.Add([]byte{0, 1, 0xa1})
	f.Fuzz(func(t *testing.T, data []byte) {
		var got request
		r := bytes.NewReader(data)
		if readMessage(r, &got) != nil {
			return
		}
		if read := len(data) - r.Len(); read > 2+maxMessage {
			t.Errorf("%d bytes were read", read)
		}

		var b bytes.Buffer
		if err := writeMessage(&b, got); err != nil {
			t.Fatal(err)
		}

		var again request
		err := readMessage(&b, &again)
		if err != nil || again != got {
			t.Errorf("%+v became %+v: got %v, want no error and again %+v", got, again, err, got)
		}
	})
}

// BenchmarkStream measures one stream from the server to the manager.
func BenchmarkStream(b *testing.B) {
	const part = 64 << 20
	_, _, dial := oneServer(b, func(c net.Conn) {
		data := make([]byte, 64<<10)
		for {
			if _, err := c.Write(data); err != nil {
				return
			}
		}
	})

	c := dial()
	b.SetBytes(part)

	for b.Loop() {
		if _, err := io.CopyN(io.Discard, c, part); err != nil {
			b.Fatal(err)
		}
	}
}
