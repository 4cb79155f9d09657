package bytesize

import "testing"

// The console's tests have the same values.
func TestFormat(t *testing.T) {
	for n, want := range map[int64]string{
		-2048:       "-2.00 KiB",
		1023:        "1023 B",
		1152:        "1.12 KiB",
		10_239:      "10.0 KiB",
		102_300:     "99.9 KiB",
		102_360:     "100 KiB",
		1_023_400:   "999 KiB",
		1_023_500:   "0.98 MiB",
		125_000_000: "119 MiB",
		68.1e15:     "60.5 PiB",
	} {
		if got := Format(n); got != want {
			t.Errorf("Format(%d): got %q, want %q", n, got, want)
		}
	}
}
