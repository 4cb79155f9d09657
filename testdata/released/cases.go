package released

import "testing"

// UnpackCopies is like [Version.Unpack], for a grid of 0.10.0 with a copy that is behind, a damaged copy, and an old
// copy.
func UnpackCopies(t testing.TB) string {
	t.Helper()

	return unpackEmbedded(t, string(Fourth)+"-copies.tar.zst")
}

// UnpackNamesakes is like [Version.Unpack], for a grid of 0.11.0 that has merged the namesakes of two SEP sesam
// servers.
func UnpackNamesakes(t testing.TB) string {
	t.Helper()

	return unpackEmbedded(t, string(Fifth)+"-namesakes.tar.zst")
}
