package admission

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// Labels that clients add to the protocols that they offer. Servers choose a [Limiter] by them.
const (
	Joining = "joining"    // a founder would take the prefix "bcm-" for a node of an earlier cluster
	Urgent  = "bcm-urgent" // other nodes depend on this one, or it is connected already
)

const (
	noticeText = "BUSY"
	noticeUnit = 500 * time.Millisecond
	maxWait    = 2 * time.Minute
)

// BusyError means that a server has turned a client away.
type BusyError struct{ Wait time.Duration }

func (e *BusyError) Error() string {
	return fmt.Sprintf("it is busy with other nodes, and asks this one to return in %v", e.Wait)
}

func (e *BusyError) notice() []byte { return append([]byte(noticeText), byte(e.Wait/noticeUnit)) }

// Explain returns a [*BusyError] if a handshake has failed with a notice, and otherwise its error.
func Explain(err error) error {
	first, ok := errors.AsType[tls.RecordHeaderError](err)
	if !ok || string(first.RecordHeader[:len(noticeText)]) != noticeText {
		return err
	}

	return &BusyError{time.Duration(first.RecordHeader[len(noticeText)]) * noticeUnit}
}

// WaitAfter returns how long to stay away after an error; 0 unless the server was busy.
func WaitAfter(err error) time.Duration {
	if busy, ok := errors.AsType[*BusyError](err); ok {
		return busy.Wait + 1 + rand.N(noticeUnit)
	}
	return 0
}
