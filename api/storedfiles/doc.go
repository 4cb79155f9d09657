// Package storedfiles reads stored backups for the API. If the storage with the data is offline, it
// fails within seconds and says so, instead of waiting until the storage returns.
package storedfiles
