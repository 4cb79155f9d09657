package notify

import (
	"html/template"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"bcm/fsm"
)

// mailTemplate is the HTML version of an e-mail. Styles are inline, because many mail programs
// ignore others. Text and background have the colours of the reader's theme.
var mailTemplate = template.Must(template.New("mail").Parse(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>{{.Subject}}</title>
</head>
<body style="margin:0;padding:24px 16px;font-family:system-ui,-apple-system,'Segoe UI',Roboto,sans-serif;` +
	`font-size:15px;line-height:1.5">
<div style="max-width:640px;margin:0 auto;overflow-wrap:anywhere">
<h1 style="margin:0 0 16px;font-size:20px;line-height:1.3">{{.Title}}</h1>
{{- range .Blocks}}
{{- if .Heading}}
<h2 style="margin:24px 0 8px;font-size:16px">{{.Heading}}</h2>
{{- end}}
{{- if .Text}}
<p style="margin:0 0 16px;white-space:pre-line">{{.Text}}</p>
{{- end}}
{{- if .Items}}
<ul style="margin:0 0 16px;padding:0;list-style:none">
{{- range .Items}}
<li style="margin:0 0 12px;padding:0 0 0 12px;border-left:4px solid {{.Colour}};white-space:pre-line">
{{- if .Severity}}<span style="display:inline-block;margin-right:8px;padding:0 8px;border-radius:4px;` +
	`background:{{.Colour}};color:#fff;font-size:13px;font-weight:600">{{.Severity}}</span>{{end}}{{.Text}}</li>
{{- end}}
</ul>
{{- end}}
{{- end}}
</div>
</body>
</html>
`))

// mailContent is the content of the HTML template.
type mailContent struct {
	Subject, Title string
	Blocks         []*block
}

// block is a paragraph or a list, with an optional heading.
type block struct {
	Heading, Text string
	Items         []*item
}

// item is an item of a list. Alerts begin with their severity.
type item struct {
	Severity fsm.Severity
	Text     string
}

// Colour returns a colour on which white text is legible, in light and dark themes.
func (i *item) Colour() template.CSS {
	switch i.Severity {
	case fsm.SeverityCritical:
		return "#c62828"
	case fsm.SeverityWarning:
		return "#955800"
	case fsm.SeverityNotice:
		return "#1565c0"
	}

	return "#6b7280"
}

// mailContentOf divides the text of a message into headings, paragraphs and lists, so that its HTML
// version says the same.
func mailContentOf(m Message) mailContent {
	l := mailContent{Subject: m.Subject, Title: strings.TrimPrefix(m.Subject, "bcm: ")}
	if first, size := utf8.DecodeRuneInString(l.Title); size > 0 {
		l.Title = string(unicode.ToUpper(first)) + l.Title[size:]
	}

	last := new(block)
	begin := func() {
		last = new(block)
		l.Blocks = append(l.Blocks, last)
	}

	lines := strings.Split(strings.TrimSpace(m.Text), "\n")
	for i, line := range lines {
		text, listed := strings.CutPrefix(line, "- ")
		inList := len(last.Items) > 0
		switch {
		case listed:
			if !inList && last.Heading == "" {
				begin()
			}
			last.Items = append(last.Items, itemOf(text))
		case strings.TrimSpace(line) == "":
			last = new(block) // the next line begins another one
		case inList && strings.HasPrefix(line, "  "):
			end := last.Items[len(last.Items)-1]
			end.Text += "\n" + strings.TrimSpace(line)
		case strings.HasSuffix(line, ":") && i+1 < len(lines) && strings.HasPrefix(lines[i+1], "- "):
			begin()
			last.Heading = strings.TrimSuffix(line, ":")
		case last.Text == "":
			begin()
			last.Text = line
		default:
			last.Text += "\n" + line
		}
	}

	return l
}

func itemOf(text string) *item {
	severity, rest, ok := strings.Cut(text, ": ")
	if ok && slices.Contains(fsm.Severities(), fsm.Severity(severity)) {
		return &item{fsm.Severity(severity), rest}
	}
	return &item{Text: text}
}
