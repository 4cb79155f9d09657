package rest

import "testing"

// The check runs on the resolved address, so it needs no connection.
func TestCheckAddress(t *testing.T) {
	t.Parallel()
	for _, x := range []struct {
		to             string
		local, refused bool
	}{
		{"192.0.2.1:11401", false, false},
		{"10.1.2.3:11401", false, false},
		{"127.0.0.1:11401", true, false},
		{"127.0.0.1:11401", false, true},
		{"[::1]:11401", false, true},
		{"169.254.1.1:80", true, true},
		{"sesam-1:80", true, true}, // not resolved
	} {
		if err := checkAddress(x.to, x.local); (err != nil) != x.refused {
			t.Errorf("%s, local %v: %v", x.to, x.local, err)
		}
	}
}
