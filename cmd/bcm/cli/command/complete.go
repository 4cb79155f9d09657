package command

import (
	"cmp"
	"context"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// noun says how the API lists the objects that an argument or a flag can name.
type noun struct {
	list Request
	byID bool // their names are not unique
}

// nouns has everything that the command line completes from the grid. The keys are the words
// of usage lines in lower case: "user" for the argument USER, and "origin" for --take ORIGIN. For
// a flag that the usage line doesn't mention, the key is the name of the flag. For exceptions,
// see [ArgumentNouns] and [FlagNoun].
var nouns = map[string]noun{
	"approval":          {list: Query(API.ListApprovals, &client.ListApprovalsParams{Status: &pending})},
	"backup":            {list: Query(API.ListBackups, nil)},
	"active backup":     {list: Query(API.ListBackups, &client.ListBackupsParams{Status: &active})},
	"restorable backup": {list: Query(API.ListBackups, &client.ListBackupsParams{Status: &restorable})},
	"deleted backup":    {list: Query(API.ListBackups, &client.ListBackupsParams{Bin: &[]string{"true"}})},
	"bucket":            {list: Query(API.ListBuckets, nil)},
	"certificate":       {list: Query(API.ListCertificates, nil)},
	"client":            {list: Query(API.ListClients, nil)},
	"credential":        {list: Query(API.ListCredentials, nil)},
	"drill":             {list: Query(API.ListDrills, nil)},
	"factor":            {list: Query(API.ListFactors, nil), byID: true},
	"group":             {list: Query(API.ListGroups, nil)},
	"job":               {list: Query(API.ListJobs, nil)},
	"active job":        {list: Query(API.ListJobs, &client.ListJobsParams{Status: &active})},
	"provider":          {list: Query(API.ListProviders, nil)},
	"receiver":          {list: Query(API.ListReceivers, nil)},
	"repository":        {list: Query(API.ListRepositories, nil)},
	"unknown":           {list: Query(API.ListUnknownRepositories, nil), byID: true},
	"schedule":          {list: Query(API.ListSchedules, nil)},
	"session":           {list: Query(API.ListSessions, nil), byID: true},
	"task":              {list: Query(API.ListTasks, nil)},
	"token":             {list: Query(API.ListJoinTokens, nil), byID: true},
	"api token":         {list: Query(API.ListAPITokens, nil), byID: true},
	"user":              {list: Query(API.ListUsers, nil)},

	"node":           {list: Query(API.ListNodes, nil)},
	"manager":        {list: nodesWithRole("cluster-manager")},
	"backup manager": {list: nodesWithRole("backup-manager")},
	"storage":        {list: nodesWithRole("backup-storage")},
	"server":         {list: nodesWithRole("sesam-server")},
	"origin":         {list: nodesWithRole("sesam-server")},
}

// The statuses by which nouns select objects.
var (
	pending    = []string{"pending"}
	active     = []string{"queued", "assigned", "running", "interrupted"}
	restorable = []string{"succeeded", "warning"}
)

func nodesWithRole(role string) Request {
	return Query(API.ListNodes, &client.ListNodesParams{Role: &[]string{role}})
}

// maxSuggestions bounds the number of suggestions.
const maxSuggestions = "200"

// ArgumentNouns are annotations that set the noun to complete for an argument, if it differs from
// the word in the usage line: {"BACKUP": "active backup"}.
type ArgumentNouns = map[string]string

// FlagNoun sets the noun to complete for a flag, if it differs from the flag's name. A noun that
// is not in the table, such as "account", turns completion off.
func FlagNoun(cmd *cobra.Command, flag, noun string) {
	must(cmd.Flags().SetAnnotation(flag, nounAnnotation, []string{noun}))
}

const nounAnnotation = "bcm_noun"

// FlagValues completes a flag from a fixed list of values.
func FlagValues(cmd *cobra.Command, flag string, values []string) {
	must(cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)))
}

// must panics if a flag doesn't exist. That is a programming error, which every test that
// builds the commands finds.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// AddCompletion adds completion to a command and its subcommands, for every argument and flag
// that has none of its own and names one of the [nouns].
func (a *App) AddCompletion(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		a.AddCompletion(sub)
	}

	if cmd.HasSubCommands() {
		return
	}

	arguments, values := usageWords(cmd)
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = func(
			cmd *cobra.Command,
			args []string,
			prefix string,
		) ([]string, cobra.ShellCompDirective) {
			return a.suggestArgument(cmd, arguments, len(args), prefix)
		}
	}

	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		name := cmp.Or(strings.Join(f.Annotations[nounAnnotation], ""), strings.ToLower(values[f.Name]), f.Name)
		_, known := nouns[name]
		_, done := cmd.GetFlagCompletionFunc(f.Name)
		if done || !known || f.Value.Type() == "bool" {
			return
		}

		suggest := func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			return a.Suggest(cmd, name, prefix)
		}
		must(cmd.RegisterFlagCompletionFunc(f.Name, suggest))
	})
}

// usageWords returns the words for arguments in the usage line of a command, and the words
// for the values of its flags.
func usageWords(cmd *cobra.Command) (arguments []string, values map[string]string) {
	values = make(map[string]string)
	flag := ""
	for _, word := range strings.Fields(cmd.Use)[1:] {
		switch {
		case strings.HasPrefix(word, "-"):
			flag = strings.TrimLeft(word, "-")
		case flag != "":
			values[flag], flag = word, ""
		default:
			arguments = append(arguments, word)
		}
	}

	return arguments, values
}

// suggestArgument returns suggestions for the i-th argument. The last word of the usage line
// stands for all further arguments if it ends in dots.
func (a *App) suggestArgument(
	cmd *cobra.Command,
	words []string,
	i int,
	prefix string,
) ([]string, cobra.ShellCompDirective) {
	last := len(words) - 1
	if i > last && last >= 0 && strings.Contains(words[last], "...") {
		i = last
	}
	if i >= len(words) {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	word := strings.Trim(words[i], "[].")
	switch {
	case word == "FILE" || word == "DIR":
		return nil, cobra.ShellCompDirectiveDefault
	case strings.Contains(word, "|"):
		return strings.Split(word, "|"), cobra.ShellCompDirectiveNoFileComp
	}

	return a.Suggest(cmd, cmp.Or(cmd.Annotations[word], strings.ToLower(word)), prefix)
}

// Suggest returns the names of the objects for one of the [nouns]. It returns none on errors,
// which a shell can't show.
func (a *App) Suggest(cmd *cobra.Command, name, prefix string) ([]string, cobra.ShellCompDirective) {
	n, ok := nouns[name]
	g, err := a.Grid()
	if !ok || err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), a.CompletionTimeout)
	defer cancel()

	query := url.Values{"limit": {maxSuggestions}}

	if prefix != "" {
		query.Set("q", prefix)
	}

	type row struct{ ID, Name, Status, Task, Client, Origin string }
	p, _, err := Decode[struct{ Items []row }](n.list(ctx, g.API, "", withQuery(query)))
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	var suggestions []string
	for _, r := range p.Items {
		text, about := r.Name, r.Status
		if text == "" || n.byID {
			text = r.ID
			about = cmp.Or(r.Name, r.Task, r.Client) + " " + r.Status
		}

		if r.Origin != fsm.OriginCluster {
			about += " " + r.Origin
		}
		if about = format.Line(about); about != "" {
			text = cobra.CompletionWithDesc(text, about)
		}

		suggestions = append(suggestions, text)
	}

	return suggestions, cobra.ShellCompDirectiveNoFileComp
}

// FolderReader lists a folder on a node.
type FolderReader func(ctx context.Context, api API, path string) (Response, error)

// NodeFolders returns a reader for the folders of a node.
func NodeFolders(node string) FolderReader {
	return func(ctx context.Context, api API, path string) (Response, error) {
		return api.ListNodeFiles(ctx, node, &client.ListNodeFilesParams{Path: &path})
	}
}

// SuggestPaths completes a path on a node.
func (a *App) SuggestPaths(cmd *cobra.Command, from FolderReader, prefix string) ([]string, cobra.ShellCompDirective) {
	g, err := a.Grid()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), a.CompletionTimeout)
	defer cancel()

	dir := prefix[:strings.LastIndex(prefix, "/")+1]
	f, _, err := Decode[client.Folder](from(ctx, g.API, cmp.Or(dir, "/")))
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	var suggestions []string
	for _, e := range f.Items {
		text := format.Value(e.Path)
		if e.Type == "directory" {
			text += "/"
		}
		if strings.HasPrefix(text, prefix) && format.Line(text) == text {
			suggestions = append(suggestions, text)
		}
	}

	return suggestions, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}
