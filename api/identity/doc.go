// Package identity asks providers who somebody is: directories by LDAP, and others by OpenID Connect.
//
// An error never means that a user is unknown. That is an answer, a [Person] who has left, and [Confirmer]
// still distrusts too many of those.
package identity
