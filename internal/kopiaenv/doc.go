// Package kopiaenv hides the variables KOPIA_* from kopia's library, and keeps them for child processes.
//
// They are meant for kopia's own program. In the library, they would replace the cache folder and switch
// off checks. Importing this package is enough. Go initialises it before kopia's packages, of which one
// reads a variable at once, because its path sorts first and it imports only basic packages.
package kopiaenv
