package transport

import (
	"net"
	"testing"
)

func TestAdvertised(t *testing.T) {
	tests := []struct{ want, listening, got string }{
		{"", "10.1.1.1:7444", "10.1.1.1:7444"},
		{"node.example:9000", "0.0.0.0:7444", "node.example:9000"},
		{"node.example:0", "[::]:7444", "node.example:7444"},
		{"", "0.0.0.0:7444", ""},
		{"nonsense", "10.1.1.1:7444", ""},
	}

	for _, tt := range tests {
		got, err := Advertised(tt.want, address(tt.listening))
		if got != tt.got || (err == nil) != (tt.got != "") {
			t.Errorf("%q on %s: %q, %v", tt.want, tt.listening, got, err)
		}
	}
}

// address is a listening address.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

var _ net.Addr = address("")
