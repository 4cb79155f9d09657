package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"bcm/agent/backup/account"
	"bcm/fsm"
	"bcm/internal/kopiaenv"
)

// Runner runs the commands of a backup as a given user, with secrets in their environment.
type Runner struct {
	User    string // empty for the agent's own user
	Secrets []fsm.OpenSecret
}

// runnerOf returns the runner for an order.
func runnerOf(o fsm.Order) Runner {
	if o.Commands == nil {
		return Runner{}
	}
	return Runner{o.Commands.User, o.Commands.Secrets}
}

// Format prints the runner without its secrets.
func (r Runner) Format(out fmt.State, _ rune) {
	_, _ = fmt.Fprintf(out, "commands of user %q with %d secrets", r.User, len(r.Secrets))
}

// Secret returns the value of a secret, "" if there is none of that name.
func (r Runner) Secret(name string) string {
	for _, s := range r.Secrets {
		if s.Name == name {
			return s.Value
		}
	}

	return ""
}

// Tail returns a [Tail] that masks the secrets.
func (r Runner) Tail() *Tail {
	t := &Tail{}
	for _, s := range r.Secrets {
		t.addSecret(s.Value)
	}
	return t
}

// configure sets the environment and the user of a command.
func (r Runner) configure(cmd *exec.Cmd) error {
	cmd.Env = kopiaenv.Environ()
	if r.User != "" {
		if err := r.switchUser(cmd); err != nil {
			return err
		}
	}

	for _, s := range r.Secrets {
		cmd.Env = append(cmd.Env, s.Name+"="+s.Value)
	}

	return nil
}

// switchUser makes a command run with the user's ID, groups and home directory, and with only a few
// harmless variables of the agent's environment.
func (r Runner) switchUser(cmd *exec.Cmd) error {
	u, err := account.User(r.User)
	if errors.Is(err, account.ErrUnknown) {
		return fmt.Errorf("there is no user %s on this node; check the name with: getent passwd %[1]s", r.User)
	}
	if err != nil {
		return fmt.Errorf("user %s: %w", r.User, err)
	}

	id, err := strconv.ParseUint(u.Uid, 10, 32)
	if err != nil {
		return fmt.Errorf("user %s: %w", r.User, err)
	}

	if own := os.Geteuid(); int(id) != own {
		// Only root loses all its capabilities when it switches to another user.
		if own != 0 {
			return fmt.Errorf("the agent does not run as root, so it can't run commands as user %s", r.User)
		}
		if cmd.SysProcAttr.Credential, err = credentialOf(u, uint32(id)); err != nil {
			return fmt.Errorf("user %s: %w", r.User, err)
		}
	}

	cmd.Dir = "/"
	home, err := os.Stat(u.HomeDir)
	if err == nil && home.IsDir() {
		cmd.Dir = u.HomeDir
	}

	cmd.Env = []string{"HOME=" + u.HomeDir, "USER=" + u.Username, "LOGNAME=" + u.Username}
	for _, v := range os.Environ() {
		name, _, _ := strings.Cut(v, "=")
		if name == "PATH" || name == "TZ" || name == "LANG" || strings.HasPrefix(name, "LC_") {
			cmd.Env = append(cmd.Env, v)
		}
	}

	return nil
}

func credentialOf(u *user.User, id uint32) (*syscall.Credential, error) {
	gid, err := strconv.ParseUint(u.Gid, 10, 32)
	if err != nil {
		return nil, err
	}

	c := &syscall.Credential{Uid: id, Gid: uint32(gid)}
	groups, err := account.GroupIDs(u)
	if err != nil {
		return nil, err
	}

	for _, g := range groups {
		n, err := strconv.ParseUint(g, 10, 32)
		if err != nil {
			return nil, err
		}
		c.Groups = append(c.Groups, uint32(n))
	}

	return c, nil
}

// Command returns a command for a program and its arguments. It is killed when ctx ends.
func (r Runner) Command(ctx context.Context, argv []string) (*Command, error) {
	cmd, err := newCommand(ctx, argv)
	if err != nil {
		return nil, err
	}

	cmd.user = r.User
	return cmd, r.configure(cmd.Cmd)
}

// Script returns a command that runs a script in bash, or in sh if there is no bash. The script
// fails when any part of a pipe fails.
func (r Runner) Script(ctx context.Context, script string) (*Command, error) {
	script = strings.ReplaceAll(script, "\r\n", "\n")
	argv := []string{"/bin/bash", "-o", "pipefail", "-c", script}
	if _, err := exec.LookPath(argv[0]); err != nil {
		argv = []string{"sh", "-c", requirePipefail + script}
	}

	return r.Command(ctx, argv)
}

// explainStartError turns an error from starting a command into one that says what to do about it.
func explainStartError(err error, program, user string) error {
	interpreter, isScript := strings.CutPrefix(firstLine(program), "#!")
	switch {
	case errors.Is(err, os.ErrNotExist) && isCRLF(program):
		return errCRLF(program)
	case errors.Is(err, os.ErrNotExist) && isScript:
		return fmt.Errorf("%s can't run: its interpreter %s does not exist", program, strings.TrimSpace(interpreter))
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%s is not a program for this machine, or it is a script without a first line like #!/bin/sh",
			program)
	case errors.Is(err, syscall.EPERM) && user != "":
		return fmt.Errorf(
			"the agent may not run commands as user %s: it needs the capabilities CAP_SETUID and CAP_SETGID",
			user)
	case errors.Is(err, os.ErrPermission) && user != "":
		return fmt.Errorf("user %s may not run %s", user, program)
	}

	return err
}

// isCRLF reports whether a program is a script with Windows line endings.
func isCRLF(program string) bool {
	line := firstLine(program)
	return strings.HasPrefix(line, "#!") && strings.HasSuffix(line, "\r")
}

func errCRLF(program string) error {
	return fmt.Errorf(
		"%s has Windows line endings (CRLF), so its interpreter is not found; convert it: sed -i 's/\\r$//' %s",
		program, program)
}

// firstLine returns the first line of a file, or "" if it can't be read.
func firstLine(name string) string {
	f, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()

	head := make([]byte, 256)
	n, _ := f.Read(head) // the first bytes are enough for a hint
	line, _, _ := strings.Cut(string(head[:n]), "\n")

	return line
}
