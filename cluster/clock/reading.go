package clock

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Header is the header in which agents send a reading of their clock; see [Reading.String].
const Header = "Bcm-Clock"

const (
	// ExchangeTimeout limits an exchange of readings.
	ExchangeTimeout = 2 * time.Second

	maxMachineBytes = 32
	maxReadingBytes = 64
)

// Reading is what the clock of a node shows now.
type Reading struct {
	Node    string     `cbor:"node"`
	Time    table.Time `cbor:"time"`
	Machine string     `cbor:"machine"` // see [Machine]
}

// Machine identifies the running kernel, whose clock all its processes and containers share. It
// returns "" if the system doesn't tell.
var Machine = sync.OnceValue(func() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}

	sum := sha256.Sum256(id)
	return hex.EncodeToString(sum[:8])
})

// Read returns a reading of this host's clock.
func Read() Reading { return Reading{Time: table.At(time.Now()), Machine: Machine()} }

// String returns the time and the machine. The connection says which node sends them.
func (r Reading) String() string { return strconv.FormatInt(int64(r.Time), 10) + "/" + r.Machine }

// Parse reads the result of [Reading.String].
func Parse(node, text string) (r Reading, ok bool) {
	number, machine, found := strings.Cut(text, "/")
	at, err := strconv.ParseInt(number, 10, 64)

	return Reading{node, table.Time(at), machine}, found && err == nil && at > 0 && len(machine) <= maxMachineBytes
}

// Exchange sends a reading over a connection to a node, and returns that of the node. Both sides
// call it.
func Exchange(conn net.Conn, node string, own Reading) (Reading, error) {
	if err := conn.SetDeadline(time.Now().Add(ExchangeTimeout)); err != nil {
		return Reading{}, err
	}
	if _, err := io.WriteString(conn, own.String()+"\n"); err != nil {
		return Reading{}, err
	}

	line, err := bufio.NewReader(io.LimitReader(conn, maxReadingBytes)).ReadString('\n')
	if err != nil {
		return Reading{}, err
	}

	r, ok := Parse(node, strings.TrimSpace(line))
	if !ok {
		return Reading{}, fmt.Errorf("%q is not a reading of a clock", line)
	}

	return r, nil
}

// Differs reports whether two clocks with that difference disagree.
func Differs(offset time.Duration) bool { return offset.Abs() > fsm.MaxClockSkew }
