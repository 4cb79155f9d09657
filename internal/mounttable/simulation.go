//go:build simulation

package mounttable

import "strings"

// The simulation's file server is a tmpfs with the name of an export.
func init() {
	isSimulatedShare = func(m Mount) bool { return strings.HasPrefix(m.Source, "nas:/") }
}
