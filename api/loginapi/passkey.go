package loginapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// passkeyUser is a user with their passkeys for the console's domain. It implements [webauthn.User].
type passkeyUser struct {
	*fsm.User
	credentials []webauthn.Credential
	factors     []string // the ids, in the same order
}

func (u passkeyUser) WebAuthnID() []byte                         { return []byte(u.ID) }
func (u passkeyUser) WebAuthnName() string                       { return u.Name }
func (u passkeyUser) WebAuthnDisplayName() string                { return cmp.Or(u.FullName, u.Name) }
func (u passkeyUser) WebAuthnCredentials() []webauthn.Credential { return u.credentials }

func passkeysOf(v *fsm.View, user *fsm.User) passkeyUser {
	u := passkeyUser{User: user}
	for _, f := range v.LoginOf(user.ID).Factors {
		var credential webauthn.Credential
		if f.Type == fsm.Passkey && f.Domain == v.Console().Domain && json.Unmarshal(f.Credential, &credential) == nil {
			u.credentials, u.factors = append(u.credentials, credential), append(u.factors, f.ID)
		}
	}

	return u
}

func relyingParty(v *fsm.View) (*webauthn.WebAuthn, error) {
	console := v.Console()
	if console.Domain == "" {
		return nil, fsm.Errorf(fsm.Conflict, "passkeys belong to a host name, and never work with an IP address; "+
			"an administrator must set the console's address: bcm settings set --console-url https://NAME")
	}

	return webauthn.New(&webauthn.Config{RPID: console.Domain, RPDisplayName: "bcm", RPOrigins: console.URLs})
}

// ceremony returns the options for the browser, and the state for the ticket.
func ceremony(options any, state *webauthn.SessionData) (out map[string]any, encoded []byte, err error) {
	data, err := json.Marshal(options)
	if err == nil {
		err = json.Unmarshal(data, &out)
	}
	if err == nil {
		encoded, err = json.Marshal(state)
	}

	return out, encoded, err
}

// resume returns the state of a ceremony, and the browser's answer as JSON.
func resume(
	v *fsm.View,
	encoded []byte,
	answer map[string]any,
) (*webauthn.WebAuthn, webauthn.SessionData, []byte, error) {
	var state webauthn.SessionData
	party, err := relyingParty(v)
	data, dataErr := json.Marshal(answer)
	if json.Unmarshal(encoded, &state) != nil {
		err = fsm.Errorf(fsm.Unauthorized, "this ticket is not for a passkey; give a code")
	}

	return party, state, data, cmp.Or(err, dataErr)
}

// whyRefused returns the library's reason, which says for example which origins it expects.
func whyRefused(err error) string {
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		return e.Details + " " + e.DevInfo
	}
	return err.Error()
}

func beginPasskey(c *rest.Call) (options map[string]any, state []byte, err error) {
	party, err := relyingParty(c.View)
	if err != nil {
		return nil, nil, err
	}

	user := passkeysOf(c.View, c.User)
	creation, session, err := party.BeginRegistration(user,
		webauthn.WithExclusions(webauthn.Credentials(user.credentials).CredentialDescriptors()))
	if err != nil {
		return nil, nil, err
	}

	return ceremony(creation.Response, session)
}

// finishPasskey stores the whole credential in a factor. Passkeys that are synced between devices need its flags.
func finishPasskey(c *rest.Call, encoded []byte, answer map[string]any, f *fsm.Factor) error {
	party, state, data, err := resume(c.View, encoded, answer)
	if err != nil {
		return err
	}

	var credential *webauthn.Credential
	parsed, err := protocol.ParseCredentialCreationResponseBytes(data)
	if err == nil {
		credential, err = party.CreateCredential(passkeysOf(c.View, c.User), state, parsed)
	}
	if err != nil {
		return rest.Invalid("passkey", "is refused: %s", whyRefused(err))
	}

	f.Domain = c.View.Console().Domain
	f.Credential, err = json.Marshal(credential)

	return err
}

// beginPasskeyLogin returns nothing if the user has no passkey.
func beginPasskeyLogin(c *rest.Call, user *fsm.User) (options map[string]any, state []byte, err error) {
	owner := passkeysOf(c.View, user)
	if len(owner.credentials) == 0 {
		return nil, nil, nil
	}

	party, err := relyingParty(c.View)
	if err != nil {
		return nil, nil, err
	}

	assertion, session, err := party.BeginLogin(owner)
	if err != nil {
		return nil, nil, err
	}

	return ceremony(assertion.Response, session)
}

func finishPasskeyLogin(
	c *rest.Call,
	user *fsm.User,
	encoded []byte,
	answer map[string]any,
) (*command.FactorProof, error) {
	party, state, data, err := resume(c.View, encoded, answer)
	if err != nil {
		return nil, err
	}

	var used *webauthn.Credential
	owner := passkeysOf(c.View, user)
	parsed, err := protocol.ParseCredentialRequestResponseBytes(data)
	if err == nil {
		used, err = party.ValidateLogin(owner, state, parsed)
	}
	if err != nil {
		return nil, fsm.Errorf(fsm.Unauthorized, "the passkey is refused: %s", whyRefused(err))
	}

	proof := new(command.FactorProof)
	for i, credential := range owner.credentials {
		if bytes.Equal(credential.ID, used.ID) {
			proof.Factor = owner.factors[i]
		}
	}

	proof.Credential, err = json.Marshal(used)

	return proof, err
}
