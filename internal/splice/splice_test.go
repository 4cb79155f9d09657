package splice_test

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"bcm/internal/splice"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// relayed returns the outer ends of two joined connections.
func relayed(ctx context.Context, t *testing.T) (a, b net.Conn) {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()

	var outer, inner [2]net.Conn
	for i := range outer {
		outer[i], err = new(net.Dialer).DialContext(ctx, "tcp", l.Addr().String())
		check(t, err)
		t.Cleanup(func() { outer[i].Close() })
		check(t, outer[i].SetDeadline(time.Now().Add(time.Minute)))
		inner[i], err = l.Accept()
		check(t, err)
	}

	go splice.Join(ctx, splice.End{Conn: inner[0]}, splice.End{Conn: inner[1]})
	return outer[0], outer[1]
}

func wantReset(t *testing.T, conn net.Conn) {
	t.Helper()
	if _, err := io.Copy(io.Discard, conn); !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("got %v, want a reset", err)
	}
}

// The relay has data in both directions, so its read or its write may get the reset first.
func TestResetIsPassedOn(t *testing.T) {
	for range 100 {
		a, b := relayed(t.Context(), t)
		for _, conn := range []net.Conn{a, b} {
			_, err := conn.Write(make([]byte, 4000))
			check(t, err)
		}

		splice.ResetOnClose(a)
		a.Close()
		wantReset(t, b)
	}
}

func TestCancellingResetsBothEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	a, b := relayed(ctx, t)
	cancel()
	wantReset(t, a)
	wantReset(t, b)
}

// The relay closes while the reader is still behind.
func TestRegularEndDeliversEverything(t *testing.T) {
	const size = 8 << 20
	a, b := relayed(t.Context(), t)
	check(t, splice.CloseWrite(a))
	go func() {
		defer b.Close()
		_, _ = b.Write(make([]byte, size)) // the reader counts
	}()

	n, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{a}, make([]byte, 256))
	if n != size || err != nil {
		t.Errorf("got %d bytes and %v, want %d and a regular end", n, err, size)
	}
}
