package service

import (
	"os"
	"strings"
)

// ownHostNames returns the short and the full names of this host. It asks no name server, so that a start
// doesn't wait for one, and a certificate loses no name while one is down.
func ownHostNames() []string {
	host, err := os.Hostname()
	if err != nil {
		return nil
	}

	hosts, _ := os.ReadFile("/etc/hosts") // both files are optional
	resolver, _ := os.ReadFile("/etc/resolv.conf")

	return hostNames(host, string(hosts), string(resolver))
}

// hostNames returns the names of a host, given the contents of its files hosts and resolv.conf.
func hostNames(host, hosts, resolver string) []string {
	host = strings.ToLower(host)
	if short, _, isFull := strings.Cut(host, "."); isFull {
		return []string{short, host}
	}

	names := []string{host}
	for line := range strings.Lines(hosts) {
		for _, name := range wordsOf(line) {
			if strings.HasPrefix(name, host+".") {
				names = append(names, name)
			}
		}
	}

	for line := range strings.Lines(resolver) {
		words := wordsOf(line)
		if len(words) > 0 && (words[0] == "search" || words[0] == "domain") {
			for _, domain := range words[1:] {
				names = append(names, strings.TrimRight(host+"."+domain, "."))
			}
		}
	}

	return names
}

// wordsOf returns the words of a line in lower case, without its comment.
func wordsOf(line string) []string {
	if i := strings.IndexAny(line, "#;"); i >= 0 {
		line = line[:i]
	}

	return strings.Fields(strings.ToLower(line))
}
