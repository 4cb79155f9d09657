package notify

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"bcm/fsm"
)

// webhookBody is the JSON body of a webhook, after the conventions of Standard Webhooks.
type webhookBody struct {
	Type      string      `json:"type"` // alert, resolved, report or test
	Timestamp time.Time   `json:"timestamp"`
	Data      webhookData `json:"data"`
}

type webhookData struct {
	Cluster string         `json:"cluster"`
	Subject string         `json:"subject"`
	Text    string         `json:"text"`
	Alerts  []webhookAlert `json:"alerts"`
}

type webhookAlert struct {
	ID       string       `json:"id"`
	Severity fsm.Severity `json:"severity"`
	Text     string       `json:"text"`
	Since    *time.Time   `json:"since"`
	CausedBy string       `json:"caused_by,omitempty"`
}

// NewKey returns a new key that signs messages to a webhook.
func NewKey() string {
	key := make([]byte, 24)
	_, _ = rand.Read(key) // it never fails
	return "whsec_" + base64.StdEncoding.EncodeToString(key)
}

// sendWebhook posts a message as JSON, signed as Standard Webhooks defines it.
func sendWebhook(ctx context.Context, url, key string, m Message) error {
	data := webhookData{
		Cluster: m.Cluster,
		Subject: m.Subject,
		Text:    m.Text,
		Alerts:  []webhookAlert{},
	}

	for _, a := range m.Alerts {
		alert := webhookAlert{
			ID:       a.ID,
			Severity: a.Severity,
			Text:     a.Text,
			CausedBy: a.CausedBy,
		}

		if a.Since != 0 {
			since := a.Since.Time()
			alert.Since = &since
		}

		data.Alerts = append(data.Alerts, alert)
	}

	body, err := json.Marshal(webhookBody{
		Type:      m.Type,
		Timestamp: m.At.UTC(),
		Data:      data,
	})
	if err != nil {
		return err
	}

	signer, err := standardwebhooks.NewWebhook(key)
	if err != nil {
		return err
	}

	now := time.Now()
	signature, err := signer.Sign(m.ID, now, body)
	if err != nil {
		return err
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("the URL of the webhook: %w", withoutURL(err))
	}

	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(standardwebhooks.HeaderWebhookID, m.ID)
	request.Header.Set(standardwebhooks.HeaderWebhookTimestamp, fmt.Sprint(now.Unix()))
	request.Header.Set(standardwebhooks.HeaderWebhookSignature, signature)

	answer, err := httpClient(nil).Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	if answer.StatusCode == http.StatusRequestEntityTooLarge {
		return sendSmaller(ctx, url, key, m, refusalOf(answer))
	}
	if answer.StatusCode/100 != 2 {
		return refusalOf(answer)
	}

	return nil
}

// sendSmaller divides a message that is too large for a webhook, or shortens it if it has no list
// of alerts. The parts have the same ids at each attempt, so that the webhook can detect
// repetitions.
func sendSmaller(ctx context.Context, url, key string, m Message, refusal error) error {
	if len(m.Alerts) < 2 {
		short, ok := m.withHalfText()
		if !ok {
			return refusal
		}

		return sendWebhook(ctx, url, key, short)
	}

	half := len(m.Alerts) / 2
	for i, alerts := range [][]fsm.NotifiedAlert{m.Alerts[:half], m.Alerts[half:]} {
		part := m.withAlerts(alerts)
		part.ID = fmt.Sprintf("%s-%d", m.ID, i+1)

		if err := sendWebhook(ctx, url, key, part); err != nil {
			return err
		}
	}

	return nil
}

// refusalError is the answer of a webhook or chat service that did not accept a message.
type refusalError struct {
	text       string
	retryAfter time.Duration // the pause that the server asks for
}

// Error returns the answer, and what to do about it.
func (e *refusalError) Error() string { return e.text }

// refusalOf turns an unsuccessful HTTP response into an error with advice.
func refusalOf(answer *http.Response) *refusalError {
	excerpt, _ := io.ReadAll(io.LimitReader(answer.Body, 200)) //nolint:errcheck // it only explains the status
	e := &refusalError{
		text:       "the webhook answered " + answer.Status,
		retryAfter: retryAfter(answer.Header.Get("Retry-After")),
	}

	to, err := answer.Location()
	if err == nil && answer.StatusCode/100 == 3 {
		e.text += fmt.Sprintf("; use the URL that it redirects to, %s://%s/…", to.Scheme, to.Host)
		return e // the body repeats the URL with its secrets
	}

	if excerpt = bytes.TrimSpace(excerpt); len(excerpt) > 0 {
		e.text += ": " + string(excerpt)
	}

	if answer.StatusCode == http.StatusGone {
		e.text += "; it wants no more messages, so change or remove the receiver"
		e.retryAfter = time.Hour
	} else if form := suggestedChatURL(answer.Request.URL); form != "" {
		e.text += "; this is a chat service, so use --chat " + form
	}

	return e
}

// retryAfter parses the header Retry-After. It returns 0 for an invalid one.
func retryAfter(header string) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(header); err == nil {
		return time.Until(at)
	}

	return 0
}
