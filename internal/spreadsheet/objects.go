package spreadsheet

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// Columns has the released columns of a table, in their order. "labels.*" stands for all keys of a map.
type Columns []string

// indexOf returns the position of a column; unknown columns share the last one. An object that is null has one
// column in place of those of its fields.
func (c Columns) indexOf(title string) int {
	for i, column := range c {
		prefix, _, isMap := strings.Cut(column, "*")
		if strings.HasPrefix(column+".", title+".") || (isMap && strings.HasPrefix(title, prefix)) {
			return i
		}
	}

	return len(c)
}

// WriteObjects writes JSON objects as CSV, with a column for each field. The fields of nested objects get names
// such as stats.bytes. Without objects, the fields of T make the header. New columns follow the released ones.
func WriteObjects[T any](w io.Writer, released Columns, objects []json.RawMessage) error {
	count := len(objects)
	if count == 0 {
		empty, err := json.Marshal(new(T))
		if err != nil {
			return err
		}
		objects = []json.RawMessage{empty}
	}

	cells, known := make([]map[string]string, len(objects)), map[string]string{}
	for i, data := range objects {
		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.UseNumber()

		var object map[string]any
		if err := decoder.Decode(&object); err != nil {
			return err
		}

		cells[i] = map[string]string{}
		flatten(cells[i], "", object)
		maps.Copy(known, cells[i])
	}

	titles := slices.SortedFunc(maps.Keys(known), func(a, b string) int {
		return cmp.Or(released.indexOf(a)-released.indexOf(b),
			slices.Index(leading, b)-slices.Index(leading, a), strings.Compare(a, b))
	})

	rows := [][]string{titles}
	for _, row := range cells[:count] {
		values := make([]string, len(titles))
		for i, title := range titles {
			values[i] = row[title]
		}

		rows = append(rows, values)
	}

	return Write(w, rows)
}

// leading are the columns that say what a row is about. The last one comes first.
var leading = []string{"status", "task", "client", "name", "day"}

func flatten(cells map[string]string, prefix string, object map[string]any) {
	for name, value := range object {
		if nested, ok := value.(map[string]any); ok {
			flatten(cells, prefix+name+".", nested)
		} else {
			cells[prefix+name] = text(value)
		}
	}
}

func text(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case map[string]any:
		data, _ := json.Marshal(value) // it was decoded from JSON
		return string(data)
	case []any:
		items := make([]string, len(value))
		for i, item := range value {
			items[i] = text(item)
		}

		return strings.Join(items, ", ")
	}

	return fmt.Sprint(value)
}
