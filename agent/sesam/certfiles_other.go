//go:build !linux

package sesam

import "errors"

// Agents run only on Linux. Elsewhere, the command line uses this package to check a server.

func removeTree(string) error { return errors.ErrUnsupported }

func (*Host) chownToServer(string) error { return errors.ErrUnsupported }
