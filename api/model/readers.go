package model

import (
	"encoding/json"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"bcm/api/problem"
	"bcm/fsm"
)

// Readers is how many backup managers may work on a run at once. In JSON, it is a number or "auto".
type Readers struct{ text string }

const autoReaders = "auto"

// ShowReaders converts a stored number of readers to its JSON type.
func ShowReaders(r fsm.Readers) Readers {
	if r == fsm.AutoReaders {
		return Readers{autoReaders}
	}
	return Readers{strconv.Itoa(r.Limit())}
}

// Parse returns the number of readers as it is stored. A nil r means one reader.
func (r *Readers) Parse() (fsm.Readers, error) {
	switch {
	case r == nil:
		return 0, nil
	case r.text == autoReaders:
		return fsm.AutoReaders, nil
	}

	count, err := strconv.Atoi(r.text)
	switch {
	case err != nil || count < 1 || count > fsm.MaxReaders:
		return 0, problem.Invalid("readers", `must be a whole number from 1 to %d, or "auto"`, fsm.MaxReaders)
	case count == 1:
		return 0, nil // the unset value
	}

	return fsm.Readers(count), nil
}

// MarshalJSON implements [json.Marshaler].
func (r Readers) MarshalJSON() ([]byte, error) {
	if count, err := strconv.Atoi(r.text); err == nil {
		return json.Marshal(count)
	}
	return json.Marshal(r.text)
}

// UnmarshalJSON accepts every value, so that [Readers.Parse] can refuse a bad one with a clear message.
func (r *Readers) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &r.text) != nil {
		r.text = string(data)
	}
	return nil
}

// TransformSchema describes both forms in the OpenAPI document. As an extension, oneOf is published
// but not validated: huma's message for it doesn't say which values are valid.
func (Readers) TransformSchema(huma.Registry, *huma.Schema) *huma.Schema {
	forms := []map[string]any{
		{"type": huma.TypeInteger, "minimum": 1, "maximum": fsm.MaxReaders},
		{"type": huma.TypeString, "enum": []string{autoReaders}, "x-enum-varnames": []string{"ReadersAuto"}},
	}

	return &huma.Schema{Extensions: map[string]any{"oneOf": forms}}
}
