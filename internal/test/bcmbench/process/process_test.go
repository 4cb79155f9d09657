package process

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func launch(t *testing.T, args ...string) *Process {
	t.Helper()

	p, err := Launch(t.TempDir(), args...)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if err := p.Stop(); err != nil {
			t.Error(err)
		}
	})

	return p
}

func TestKillAndRestart(t *testing.T) {
	p := launch(t, "sleep", "600")
	if err := p.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	if p.alive() {
		t.Error("the process is alive after it was killed")
	}

	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	if !p.alive() {
		t.Error("the process is not alive after it was restarted")
	}
}

func TestAProcessThatEndsIsReportedWithItsLog(t *testing.T) {
	p := launch(t, "sh", "-c", "echo out of luck; exit 3")
	waitErr := p.AwaitReady(t.Context(), func() error { return errors.New("not ready") })

	for _, err := range []error{waitErr, p.Kill(t.Context())} {
		if err == nil || !strings.Contains(err.Error(), "out of luck") {
			t.Errorf("got %v, want an error with the log", err)
		}
	}
}

func TestMeasurements(t *testing.T) {
	p, err := Find(os.Getpid(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	cpu, cpuErr := CPU(p)
	traffic, trafficErr := p.Traffic()
	resident, residentErr := p.Resident()
	peak, peakErr := p.PeakResident()
	if err := errors.Join(cpuErr, trafficErr, residentErr, peakErr); err != nil {
		t.Fatal(err)
	}

	if min(cpu.Seconds(), float64(traffic), resident, peak) <= 0 {
		t.Errorf("got %v, %d bytes, %v MiB and %v MiB, want all above zero", cpu, traffic, resident, peak)
	}
}
