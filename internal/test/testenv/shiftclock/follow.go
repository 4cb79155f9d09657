package shiftclock

import (
	"encoding/binary"
	"errors"
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
)

// offsets are added to the clocks. The indexes are the kernel's numbers of the clocks.
var offsets [2]atomic.Int64

// shift is the message of a driver: how far the clocks of a follower are ahead of the real ones.
type shift struct{ Wall, Monotonic time.Duration }

func (s shift) apply() {
	offsets[0].Store(int64(s.Wall))
	offsets[1].Store(int64(s.Monotonic))
}

// ErrUnsupported means that the clocks of this program can't be shifted.
var ErrUnsupported = errors.New("shifted clocks need Linux on amd64, and a program that make soak has built")

const (
	// followVariable is hasDriver, or the offset of the wall clock for the child of a follower.
	followVariable = "BCM_SHIFTED_CLOCK"
	hasDriver      = "driver"
	driverFile     = 3 // the connection to the driver
)

// Follow lets the driver that has started this process set its clocks. Without one, it does nothing.
func Follow() error {
	setting := os.Getenv(followVariable)
	switch {
	case setting == "":
		return nil
	case !install():
		return ErrUnsupported
	case setting != hasDriver:
		offset, err := time.ParseDuration(setting)
		shift{Wall: offset}.apply()

		return err
	}

	syscall.CloseOnExec(driverFile)
	if err := syscall.SetNonblock(driverFile, true); err != nil {
		return err
	}

	driver := os.NewFile(driverFile, "driver")
	if err := followOnce(driver); err != nil {
		return err
	}

	go func() {
		for followOnce(driver) == nil {
		}
	}()

	return nil
}

func followOnce(driver *os.File) error {
	var s shift
	if err := binary.Read(driver, binary.NativeEndian, &s); err != nil {
		return err
	}

	s.apply()
	if err := os.Setenv(followVariable, s.Wall.String()); err != nil {
		return err
	}

	// The other goroutines run first, among them those whose timers are due now.
	for busy := true; busy; {
		began := time.Now()
		runtime.Gosched()
		busy = time.Since(began) > idleWindow
	}

	_, err := driver.Write([]byte{0})
	return err
}
