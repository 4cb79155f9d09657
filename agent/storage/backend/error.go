package backend

import (
	"errors"

	"bcm/agent/storage/blob"
)

// ErrCorrupt is wrapped when a file in the store isn't a complete blob.
var ErrCorrupt = errors.New("damaged blob")

// ErrChecksum is returned when the content doesn't match the announced checksum.
var ErrChecksum = errors.New("the content does not match the given checksum")

// NoRoomError is [blob.ErrNoRoom] with a code for the limit that was reached.
type NoRoomError struct{ Code, Detail string }

func (e *NoRoomError) Error() string { return e.Detail }
func (e *NoRoomError) Unwrap() error { return blob.ErrNoRoom }
