package notify

import (
	"strings"
	"testing"
)

// The HTML version says the same as the text, with its headings and lists.
func TestHTML(t *testing.T) {
	m := Message{
		Subject: "bcm: critical: web-1 <x> has no backup (and 1 more)",
		Text: `Backups in the last 24 hours: 3 succeeded.

Failed:
- web-1: no space left on device
- critical: web-1 <x> has no backup.
  Run it again.

These problems are solved:

- notice: a hint
`,
	}

	var b strings.Builder
	if err := mailTemplate.Execute(&b, mailContentOf(m)); err != nil {
		t.Fatal(err)
	}

	rest := b.String()
	for _, want := range []string{
		">Critical: web-1 &lt;x&gt; has no backup (and 1 more)</h1>",
		">Backups in the last 24 hours: 3 succeeded.</p>",
		">Failed</h2>",
		"<ul",
		">web-1: no space left on device</li>",
		"#c62828",
		">critical</span>web-1 &lt;x&gt; has no backup.\nRun it again.</li>",
		"</ul>",
		">These problems are solved:</p>",
		"<ul",
		"#1565c0",
		">notice</span>a hint</li>",
		"</ul>",
	} {
		_, after, ok := strings.Cut(rest, want)
		if !ok {
			t.Fatalf("%q is missing, or not in this order:\n%s", want, b.String())
		}
		rest = after
	}
}
