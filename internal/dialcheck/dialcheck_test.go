package dialcheck

import "testing"

func TestAddress(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"192.0.2.1:11401":         "192.0.2.1",
		"[2001:db8::1]:443":       "2001:db8::1",
		"127.0.0.1:80":            "127.0.0.1",
		"[::ffff:10.1.2.3]:443":   "10.1.2.3",
		"169.254.1.1:80":          "",
		"[::ffff:169.254.1.1]:80": "",
		"[fe80::1]:80":            "",
		"0.0.0.0:80":              "",
		"[::]:80":                 "",
		"224.0.0.1:80":            "",
		"[ff02::1]:80":            "",
		"255.255.255.255:80":      "",
		"server-1:80":             "", // not resolved
	} {
		ip, err := Address(address)
		if want == "" && err == nil || want != "" && (err != nil || ip.String() != want) {
			t.Errorf("%s: got %v, %v; want %q", address, ip, err, want)
		}
	}
}
