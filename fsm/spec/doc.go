// Package spec describes each noun that people edit: its settings, with the names and forms of the API. Audit rows,
// the export, "bcm apply" and previews all follow from these descriptions.
package spec
