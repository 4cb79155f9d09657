package vm

import (
	"context"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"bcm/fsm"
)

const (
	watchdogName = "bcm-vm-watchdog"
	// maxFreeze is when the watchdog thaws the guest of an agent that hangs.
	maxFreeze = time.Minute
	// watchdogPatience is how long it tries to reach libvirt.
	watchdogPatience = 10 * time.Minute
)

// A program with this package becomes the watchdog if it is started under that name.
func init() {
	if len(os.Args) == 2 && os.Args[0] == watchdogName {
		watch(context.Background(), os.Args[1])
		os.Exit(0)
	}
}

// watch cleans up a machine when its standard input ends, as it does with the agent.
func watch(ctx context.Context, name string) {
	signal.Ignore(syscall.SIGTERM, syscall.SIGHUP)
	go func() {
		for range time.Tick(maxFreeze) {
			_ = withDomain(ctx, name, func(_ context.Context, d *domain) error { // the backup reports a failure
				_, err := d.thaw()
				return err
			})
		}
	}()

	_, _ = io.Copy(io.Discard, os.Stdin)
	for end := time.Now().Add(watchdogPatience); CleanUp(ctx, fsm.Source{VM: name}) != nil && time.Now().Before(end); {
		time.Sleep(time.Second)
	}
}

// guard starts a watchdog. It returns the function that cleans up the machine, or else leaves that to the watchdog.
func guard(ctx context.Context, name string) (cleanUp func() error, _ error) {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "/proc/self/exe", name)
	cmd.Args[0], cmd.SysProcAttr = watchdogName, &syscall.SysProcAttr{Setsid: true}

	lifeline, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}

	go func() { _ = cmd.Wait() }()
	return func() error {
		defer lifeline.Close()

		err := withDomain(ctx, name, func(_ context.Context, d *domain) error { return d.cleanUp() })
		if err == nil {
			_ = cmd.Process.Kill() // it may have ended already
		}

		return err
	}, nil
}
