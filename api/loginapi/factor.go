package loginapi

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"image/png"
	"slices"
	"strings"
	"time"

	"github.com/pquerna/otp/hotp"
	"github.com/pquerna/otp/totp"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Factor is a second factor of a user.
type Factor struct {
	ID string `json:"id"`

	// totp or passkey
	Type string `json:"type"`

	Name      string     `json:"name"`
	CreatedAt time.Time  `json:"created_at"`
	UsedAt    *time.Time `json:"used_at"`

	// Of a passkey: it belongs to another domain than the console has now, so it doesn't work
	Stale bool `json:"stale"`
}

// Factors has the second factors of the current user.
type Factors struct {
	Items []Factor `json:"items"`
	Total int      `json:"total"`

	// Number of unused recovery codes
	CodesLeft int `json:"recovery_codes_left"`

	// New recovery codes; shown only once
	RecoveryCodes []string `json:"recovery_codes,omitempty"`
}

// FactorRequest begins to add a second factor.
type FactorRequest struct {
	// totp or passkey
	Type string `json:"type"`
}

// FactorOffer has what a device needs to become a second factor.
type FactorOffer struct {
	Ticket string `json:"ticket"`

	// For an authenticator app: the secret to type
	Secret string `json:"secret,omitempty"`

	// The same as an otpauth URL
	URL string `json:"url,omitempty"`

	// The same as a QR code, in a data URL
	Image string `json:"image,omitempty"`

	// For a passkey: WebAuthn's options to create one
	Passkey map[string]any `json:"passkey,omitempty"`
}

// FactorInput shows that a new factor works.
type FactorInput struct {
	// From the offer
	Ticket string `json:"ticket"`

	// Tells the user's devices apart
	Name string `json:"name,omitempty"`

	// The code that the authenticator app shows
	Code string `json:"code,omitempty"`

	// The browser's answer to the options of the offer
	Passkey map[string]any `json:"passkey,omitempty"`
}

// FactorArea defines the routes for second factors.
func FactorArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/me/factors", fsm.SelfRight, "listFactors", "List your second factors",
			rest.Handle(func(c *rest.Call) (Factors, error) { return showFactors(c, nil), nil })).ForEnrolment(),
		rest.Post("/v1/me/factor-offers", fsm.SelfRight, "offerFactor", "Begin to add a second factor",
			rest.HandleJSON(offerFactor)).ForEnrolment(),
		rest.Post("/v1/me/factors", fsm.SelfRight, "addFactor",
			"Add a second factor; the first one brings recovery codes",
			rest.HandleJSON(addFactor)).ForEnrolment(),
		rest.Delete("/v1/me/factors/{factor}", fsm.SelfRight, "removeFactor", "Remove one of your second factors",
			rest.NoContent(removeFactor)),
		rest.Post("/v1/me/recovery-codes", fsm.SelfRight, "replaceRecoveryCodes", "Replace your recovery codes",
			rest.Handle(replaceRecoveryCodes)),
		rest.Delete("/v1/users/{user}/factors", fsm.UsersWrite, "resetFactors",
			"Remove all second factors of a user who has lost them", rest.NoContent(resetFactors)),
	}
}

func showFactors(c *rest.Call, codes []string) Factors {
	l := c.View.LoginOf(c.User.ID)
	out := Factors{
		Items:         []Factor{},
		Total:         len(l.Factors),
		CodesLeft:     len(l.RecoveryCodes),
		RecoveryCodes: codes,
	}
	for _, f := range l.Factors {
		out.Items = append(out.Items, Factor{
			ID:        f.ID,
			Type:      string(f.Type),
			Name:      f.Name,
			CreatedAt: f.CreatedAt.Time(),
			UsedAt:    model.TimeOrNil(f.UsedAt),
			Stale:     f.Type == fsm.Passkey && f.Domain != c.View.Console().Domain,
		})
	}

	return out
}

func offerFactor(c *rest.Call, in *FactorRequest) (out FactorOffer, err error) {
	if err := cmp.Or(command.CheckFreshLogin(c.Token, table.At(c.Now())), catchUp(c)); err != nil {
		return out, err
	}

	t := ticket{Purpose: forEnrolment, Session: c.Token.ID, Factor: fsm.FactorType(in.Type)}
	switch t.Factor {
	case fsm.TOTP:
		out, err = offerTOTP(c)
		t.Secret = []byte(out.Secret)
	case fsm.Passkey:
		out.Passkey, t.Secret, err = beginPasskey(c)
	default:
		return out, fsm.NotOneOf("type", t.Factor, []fsm.FactorType{fsm.TOTP, fsm.Passkey})
	}

	out.Ticket = t.seal(c)

	return out, err
}

func offerTOTP(c *rest.Call) (FactorOffer, error) {
	const pixels = 200

	issuer := strings.TrimSpace("bcm " + c.View.Console().Domain)
	key, err := totp.Generate(totp.GenerateOpts{Issuer: issuer, AccountName: c.User.Name})
	if err != nil {
		return FactorOffer{}, err
	}

	var picture bytes.Buffer
	code, err := key.Image(pixels, pixels)
	if err == nil {
		err = png.Encode(&picture, code)
	}

	return FactorOffer{
		Secret: key.Secret(),
		URL:    key.URL(),
		Image:  "data:image/png;base64," + base64.StdEncoding.EncodeToString(picture.Bytes()),
	}, err
}

func addFactor(c *rest.Call, in *FactorInput) (Factors, error) {
	t, err := openTicket(c, in.Ticket)
	if fsm.CodeOf(err) == fsm.Unauthorized || err == nil && (t.Purpose != forEnrolment || t.Session != c.Token.ID) {
		return Factors{}, rest.Invalid("ticket", "has expired, or is no offer for this session; begin again")
	}
	if err != nil {
		return Factors{}, err
	}

	cmd := &command.AddFactor{Session: c.Token.ID, Ticket: t.Index}
	f := &cmd.Factor
	f.ID = pki.NewID()
	f.Type = t.Factor
	f.Name = cmp.Or(in.Name, string(t.Factor))

	if t.Factor == fsm.Passkey {
		err = finishPasskey(c, t.Secret, in.Passkey, f)
	} else if f.Step = stepOf(in.Code, string(t.Secret), c.Now()); f.Step != 0 {
		f.Sealed = c.Seal("factor/"+f.ID, string(t.Secret))
	} else {
		err = rest.Invalid("code", "is wrong; check that the device's clock is right, which is %s here",
			c.Now().UTC().Format(time.TimeOnly+" UTC"))
	}

	if err != nil {
		return Factors{}, err
	}

	var codes []string
	if len(c.View.LoginOf(c.User.ID).Factors) == 0 {
		codes, cmd.RecoveryCodes = newRecoveryCodes()
	}

	// Without the request's id, since a repeated request would show other codes than the stored ones.
	_, err = c.ApplyBy(c.Context(), "user:"+c.User.Name, cmd)

	return showFactors(c, codes), err
}

func removeFactor(c *rest.Call) error {
	ref, all := c.PathParam("factor"), c.View.LoginOf(c.User.ID).Factors
	if i := slices.IndexFunc(all, func(f fsm.Factor) bool { return f.Name == ref }); i >= 0 {
		ref = all[i].ID
	}

	_, err := c.Apply(&command.RemoveFactor{Session: c.Token.ID, Factor: ref})

	return err
}

func replaceRecoveryCodes(c *rest.Call) (Factors, error) {
	codes, hashes := newRecoveryCodes()
	_, err := c.ApplyBy(c.Context(), "user:"+c.User.Name,
		&command.ReplaceRecoveryCodes{Session: c.Token.ID, Hashes: hashes})

	return showFactors(c, codes), err
}

func resetFactors(c *rest.Call) error {
	u, err := rest.Find(c.View.Users, "user", c.PathParam("user"))
	if err == nil {
		_, err = c.Apply(&command.ResetFactors{ID: u.ID})
	}

	return err
}

// newRecoveryCodes returns ten codes of 80 bits each, and their hashes.
func newRecoveryCodes() (codes []string, hashes [][]byte) {
	for range 10 {
		id := pki.NewID()
		code := strings.Join([]string{id[:4], id[4:8], id[8:12], id[12:16]}, "-")
		codes, hashes = append(codes, code), append(hashes, pki.HashSecret(plainCode(code)))
	}

	return codes, hashes
}

// plainCode removes the differences in how people type a code.
func plainCode(code string) string {
	return strings.ToLower(strings.ReplaceAll(strings.Join(strings.Fields(code), ""), "-", ""))
}

// stepOf returns the time step for which a TOTP code is right, if that is now or next to it; otherwise 0.
func stepOf(code, secret string, now time.Time) uint64 {
	const period = 30 // seconds

	present := uint64(now.Unix() / period)
	for _, step := range []uint64{present + 1, present, present - 1} {
		if hotp.Validate(plainCode(code), step, secret) {
			return step
		}
	}

	return 0
}

// checkFactor returns the factor that the second step of a login has. The state refuses one that was used.
func checkFactor(c *rest.Call, user *fsm.User, t ticket, in *LoginEnd) (*command.FactorProof, error) {
	if in.Passkey != nil {
		return finishPasskeyLogin(c, user, t.Secret, in.Passkey)
	}

	l, hash := c.View.LoginOf(user.ID), pki.HashSecret(plainCode(in.Code))
	if slices.ContainsFunc(l.RecoveryCodes, func(stored []byte) bool { return pki.EqualHash(stored, hash) }) {
		return &command.FactorProof{RecoveryCode: hash}, nil
	}

	for _, f := range l.Factors {
		secret, err := c.Open(f.Sealed, "factor/"+f.ID) // a passkey has none
		step := stepOf(in.Code, secret, c.Now())
		if err == nil && step != 0 {
			return &command.FactorProof{Factor: f.ID, Step: step}, nil
		}
	}

	return nil, fsm.Errorf(fsm.Unauthorized, "the code is wrong, or was used already")
}
