package ui

import "testing"

// For any Accept-Encoding header, choose returns an available encoding, and never a forbidden
// one if another is allowed.
func FuzzChoose(f *testing.F) {
	for _, seed := range []string{
		"", "br, gzip;q=0.5", "*;q=0", "br;q=0,*", "identity;q=0", ";;q=,,", "gzip;q=1e300", "br;q=-0",
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, header string) {
		got := chooseEncoding(header, []string{"br", "gzip"})
		if got != "br" && got != "gzip" && got != identity {
			t.Fatalf("choose(%q) = %q", header, got)
		}
		w := parseAccept(header)
		if got != identity && w.get(got) <= 0 {
			t.Fatalf("choose(%q) = %q, which is forbidden", header, got)
		}
	})
}
