package table

import "strings"

// Interner shares the memory of equal strings among rows that are read from a snapshot.
// Rows that commands created share it anyway. It saves a third of the memory of a backup.
type Interner struct {
	texts map[string]string
	lists map[string][]string
}

func newInterner() *Interner { return &Interner{make(map[string]string), make(map[string][]string)} }

// Text replaces each string by the first equal one.
func (p *Interner) Text(each ...*string) {
	for _, s := range each {
		if *s == "" {
			continue
		}

		first, ok := p.texts[*s]
		if !ok {
			first = *s
			p.texts[first] = first
		}

		*s = first
	}
}

// List replaces a list of strings by the first equal one.
func (p *Interner) List(list *[]string) {
	if *list == nil {
		return
	}

	key := strings.Join(*list, "\x00")
	first, ok := p.lists[key]
	if !ok {
		first = *list
		p.lists[key] = first
	}

	*list = first
}
