package e2e

import (
	"path/filepath"
	"testing"
)

// reserveReleasedHost reports whether this process runs the test. Released data has fixed ports, which the nodes of
// other tests may choose at random. So the test runs in a process with a network of its own, if possible.
func reserveReleasedHost(t *testing.T) bool {
	t.Helper()

	if canMakeNetworks() {
		return inOwnNetwork(t)
	}

	lockAddress(t, releasedHost)

	return true
}

// archivedGrid returns the stopped grid of an unpacked archive that lists its own nodes. Their certificates have
// expired, so that the grid starts in the same way at any age.
func archivedGrid(t *testing.T, root string) *testGrid {
	t.Helper()

	g := &testGrid{
		t:       t,
		bin:     binary(t),
		dir:     filepath.Join(root, "grid"),
		host:    releasedHost,
		monitor: newMonitor(t),
	}
	g.endCertificates()

	return g
}
