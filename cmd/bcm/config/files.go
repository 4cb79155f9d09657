package config

import (
	"encoding/base64"
	"fmt"
	"strings"

	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// ReadGossipKey reads a file from "bcm operator gossip keys": the cluster ID, a space, and
// the key in base64.
func ReadGossipKey(path string) (clusterID string, key []byte, err error) {
	data, err := textfile.Read(path, 4096)
	if err != nil {
		return "", nil, fmt.Errorf("gossip key: %w", err)
	}

	words := strings.Fields(string(data))
	if len(words) == 2 {
		key, err = base64.StdEncoding.DecodeString(words[1])
	}

	if len(words) != 2 || err != nil || len(key) != 32 {
		return "", nil, usage.Errorf(
			"gossip key: %s must have the cluster's ID and a key of 32 bytes in base64; "+
				"write it with: bcm operator gossip keys",
			path)
	}

	return words[0], key, nil
}
