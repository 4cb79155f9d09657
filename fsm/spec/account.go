package spec

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
)

// ParseServer reads a server of a user as SERVER or SERVER=GROUP,GROUP. groups is nil for the first form.
func ParseServer(text string) (server string, groups *[]string, err error) {
	server, list, hasGroups := strings.Cut(text, "=")
	server, list = strings.TrimSpace(server), strings.TrimSpace(list)

	reader := csv.NewReader(strings.NewReader(list))
	reader.TrimLeadingSpace = true
	rows, err := reader.ReadAll()
	names := append([]string{}, each(slices.Concat(rows...), strings.TrimSpace)...)

	if err != nil || server == "" || slices.Contains(names, "") {
		return "", nil, fmt.Errorf("%q: write SERVER or SERVER=GROUP,GROUP, and put a group with a comma in "+
			"double quotes", text)
	}
	if !hasGroups {
		return server, nil, nil
	}

	return server, &names, nil
}

// ServerText is the reverse of [ParseServer].
func ServerText(server string, groups *[]string) string {
	if groups == nil {
		return server
	}

	var list strings.Builder
	_ = csv.NewWriter(&list).WriteAll([][]string{*groups}) // a Builder can't fail

	return server + "=" + strings.TrimSuffix(list.String(), "\n")
}
