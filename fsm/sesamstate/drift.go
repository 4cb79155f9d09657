package sesamstate

// NoPassword is the password hash of a user without a password. It is the hash of a random
// text that nobody knows, so that a login takes as long as with any other user.
const NoPassword = "$argon2id$v=19$m=19456,t=2,p=1$cuucm405Kqq6ThKnhb6xsQ$Ily7gVCboOkB3bZd7147mqzd1ksVhl2amlBPKFCbNG0" //nolint:gosec // no known password matches
