package program

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"strings"

	"bcm/internal/advice"
)

// ScriptPath is where the API serves the script.
const ScriptPath = "/v1/install"

//go:embed join.sh
var template string

// Script returns the script that installs this program on a new machine, and lets the machine join.
func (p *Program) Script() (string, error) {
	hash, err := p.hash()
	if err != nil {
		return "", err
	}

	values := strings.NewReplacer("@VERSION@", advice.Quote(p.version), "@ARCH@", p.arch, "@SHA256@", hash)
	return values.Replace(template), nil
}

// Line returns the line to paste on a new machine. The first address must be that of this manager's API. flags are
// for "bcm setup", and are quoted already.
func (p *Program) Line(token string, addresses []string, flags string) (string, error) {
	script, err := p.Script()
	if err != nil {
		return "", err
	}

	// In a variable, the token stays out of the list of processes.
	return fmt.Sprintf(`f=$(mktemp) && curl -fsSko $f %s && echo "%x  $f" | sha256sum -c && BCM_JOIN=%s sh $f %s`,
		advice.Quote("https://"+addresses[0]+ScriptPath),
		sha256.Sum256([]byte(script)),
		advice.Quote(token+","+strings.Join(addresses, ",")),
		flags), nil
}
