package layout

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	timeLimit = 10 * time.Second // of each program
	maxOutput = 64 << 10
)

// Section is the output of one program. The names of the JSON fields are a stored format.
type Section struct {
	Command string `json:"command"`
	Output  string `json:"output"`
	Error   string `json:"error,omitempty"`
}

var essential = []string{
	"uname -snrm",
	"lsblk --ascii --paths --bytes --output NAME,TYPE,SIZE,MOUNTPOINT",
	"blkid --cache-file /dev/null", // lsblk knows the UUIDs only from udev
	"findmnt --real --list --notruncate --output TARGET,SOURCE,FSTYPE,UUID,OPTIONS",
}

// optional commands fail on machines that don't use their feature.
var optional = []string{
	"pvs --readonly --units b -o pv_name,pv_uuid,pv_size,vg_name,vg_uuid,vg_extent_size",
	"lvs --readonly --units b -o vg_name,lv_name,lv_size,segtype,pool_lv,devices",
	"mdadm --detail --scan --verbose",
	"btrfs subvolume list /",
	"efibootmgr --verbose",
}

// Describe runs the programs. A section says why an essential one has failed.
func Describe(ctx context.Context) []Section {
	commands := slices.Clone(essential)
	disks := run(ctx, "lsblk --list --noheadings --paths --output PKNAME,TYPE")
	for line := range strings.Lines(disks.Output) {
		fields := strings.Fields(line)
		if len(fields) == 2 && fields[1] == "part" && !slices.Contains(commands, "sfdisk --dump "+fields[0]) {
			commands = append(commands, "sfdisk --dump "+fields[0])
		}
	}

	commands = append(commands, optional...)
	all := make([]Section, len(commands))

	var running sync.WaitGroup
	for i, command := range commands {
		running.Go(func() { all[i] = run(ctx, command) })
	}
	running.Wait()

	return slices.DeleteFunc(all, func(s Section) bool {
		return slices.Contains(optional, s.Command) && s.Output == "" && s.Error != noAnswer
	})
}

const noAnswer = "it did not answer in time"

// run doesn't wait for a program that a dead disk keeps from ending.
func run(ctx context.Context, command string) Section {
	ctx, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()

	done := make(chan Section, 1)
	go func() { done <- output(ctx, command) }()

	select {
	case s := <-done:
		return s
	case <-ctx.Done():
		return Section{Command: command, Error: noAnswer}
	}
}

func output(ctx context.Context, command string) Section {
	words := strings.Fields(command)
	out, err := exec.CommandContext(ctx, words[0], words[1:]...).Output()
	s := Section{Command: command, Output: string(out[:min(len(out), maxOutput)])}

	switch exit, hasExited := errors.AsType[*exec.ExitError](err); {
	case hasExited:
		s.Error = fmt.Sprintf("%v: %.200s", err, strings.TrimSpace(string(exit.Stderr)))
	case errors.Is(err, exec.ErrNotFound):
		s.Error = words[0] + " is not installed"
	case err != nil:
		s.Error = err.Error()
	case len(out) > maxOutput:
		s.Error = "the output was too long, and is cut"
	}

	return s
}
