package api

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// Lack describes how some calls differ from what clients expect. Unlike a fault, it applies to
// every request.
type Lack struct {
	Paths  []string          `json:"paths"`            // absolute or relative to [V2]; * is any text
	Method string            `json:"method,omitempty"` // empty: all
	Status int               `json:"status,omitempty"` // refuses the call
	Ignore []string          `json:"ignore,omitempty"` // members of the request; * is any text
	Limit  int               `json:"limit,omitempty"`  // keeps the first rows of a list; if negative, the last
	Set    map[string]any    `json:"set,omitempty"`    // members of each object in the response
	Rename map[string]string `json:"rename,omitempty"` // an empty new name drops the member
	Form   string            `json:"form,omitempty"`
}

// Validate returns an error if the lack can't be simulated.
func (l Lack) Validate() error {
	forms := []string{"wrapped", "html", "null", "empty", "snake_case", "text_dates"}
	switch {
	case len(l.Paths) == 0:
		return errors.New(`each lack of calls needs paths, such as ["backups", "users*"]`)
	case !slices.Contains([]string{"", http.MethodGet, http.MethodPost}, l.Method):
		return fmt.Errorf("the method of a lack must be GET or POST, not %q", l.Method)
	case l.Status != 0 && (l.Status < 400 || l.Status > 599):
		return fmt.Errorf("the status of a lack must be between 400 and 599, not %d", l.Status)
	case l.Form != "" && !slices.Contains(forms, l.Form):
		return fmt.Errorf("unknown form %q; use one of %s", l.Form, strings.Join(forms, ", "))
	}

	return nil
}

// AppliesTo reports whether a call has the lack.
func (l Lack) AppliesTo(method, path string) bool {
	if l.Method != "" && l.Method != method {
		return false
	}

	clean := func(path string) string { return strings.Join(Segments(path), "/") }
	return slices.ContainsFunc(l.Paths, func(pattern string) bool {
		if !strings.HasPrefix(pattern, "/") {
			pattern = V2 + pattern
		}
		return table.Glob(clean(pattern), clean(path))
	})
}

// refusal returns the error that replaces the call, nil if it is carried out.
func (l Lack) refusal(path string) error {
	switch l.Status {
	case 0:
		return nil
	case http.StatusNotFound:
		return apierror.NoEndpoint(path)
	case http.StatusUnauthorized:
		return apierror.Unauthorized("a session or credentials are required")
	case http.StatusForbidden:
		return apierror.Forbidden("the user has no permission for this")
	}

	e := apierror.From(apierror.Internal("the call failed"))
	e.Status = l.Status
	return e
}

// changeRequest applies the lack before a call is carried out.
func (l Lack) changeRequest(c *Call) {
	if l.Form == "text_dates" {
		c.dates = "dd.MM.yyyy HH:mm"
	}
	if len(l.Ignore) > 0 {
		c.body = l.stripJSON(c.body)
	}
}

// stripJSON removes the ignored members from a JSON text. Other text is returned as it is.
func (l Lack) stripJSON(text []byte) []byte {
	v, err := parseJSON(text)
	if err != nil {
		return text
	}

	stripped, err := JSON(l.strip(v))
	if err != nil {
		return text
	}

	return stripped
}

func (l Lack) strip(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = l.strip(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = l.strip(v[name])
			if slices.ContainsFunc(l.Ignore, func(pattern string) bool { return table.Glob(pattern, name) }) {
				delete(v, name)
			}
		}
	case string:
		if strings.HasPrefix(v, "[") { // access lists are JSON in a string
			return string(l.stripJSON([]byte(v)))
		}
	}

	return v
}

// changeResponse applies the lack to the result of a call.
func (l Lack) changeResponse(out any) any {
	list, isList := out.([]any)
	if isList && l.Limit != 0 {
		out = limitRows(list, l.Limit)
	}

	l.changeMembers(out)

	switch l.Form {
	case "wrapped":
		return map[string]any{"payload": out}
	case "html":
		return Raw{ContentType: "text/html", Body: "<!DOCTYPE html>\n<html><body>SEP sesam</body></html>\n"}
	case "null":
		return nil
	case "empty":
		return []any{}
	}

	return out
}

// changeMembers changes an object, or those of a list. Nested objects stay as they are, because
// they are shared with the stored rows.
func (l Lack) changeMembers(v any) {
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			l.changeMembers(element)
		}
	case Series:
		l.changeMembers(v.Object)
	case map[string]any:
		members := maps.Clone(v)
		maps.Copy(members, l.Set)
		clear(v)

		for name, value := range members {
			if name = l.newName(name); name != "" {
				v[name] = value
			}
		}
	}
}

func (l Lack) newName(name string) string {
	if renamed, ok := l.Rename[name]; ok {
		return renamed
	}
	if l.Form != "snake_case" {
		return name
	}

	var b strings.Builder
	for _, c := range name {
		if unicode.IsUpper(c) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(c))
	}

	return b.String()
}

// limitRows returns the first rows of a list, or the last ones if limit is negative.
func limitRows(list []any, limit int) []any {
	order, left := slices.All(list), limit
	if limit < 0 {
		order, left = slices.Backward(list), -limit
	}

	kept := []any{}
	for _, v := range order {
		count := 1
		if series, ok := v.(Series); ok {
			series.Count = min(series.Count, left)
			v, count = series, series.Count
		}

		kept = append(kept, v)
		if left -= count; left <= 0 {
			break
		}
	}

	if limit < 0 {
		slices.Reverse(kept)
	}

	return kept
}
