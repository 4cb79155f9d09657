package slowfs

import "errors"

// Test is the part of testing.TB that this package needs.
type Test interface {
	Helper()
	Cleanup(func())
	TempDir() string
	Fatal(...any)
	Skipf(string, ...any)
}

// StartForTest is like [Start], and closes the server at the end of the test.
func StartForTest(t Test, limit int) *Server {
	t.Helper()
	s, err := Start(limit)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = s.Close() }) // the server prints its own errors
	return s
}

// MountForTest mounts a folder at a new directory until the end of the test. It skips the test if
// this process may not mount.
func (s *Server) MountForTest(t Test, folder string, o Options) *Mount {
	t.Helper()
	m, err := s.Mount(folder, t.TempDir(), o)
	if errors.Is(err, ErrUnavailable) {
		t.Skipf("SKIPPED: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = m.Unmount() }) // the test may have unmounted it
	return m
}
