// Package alert sends the alerts of a fleet to the operator's webhook: as a message for Discord or Slack, or as JSON
// signed according to Standard Webhooks.
//
// [Read] reads the webhook's URL and secret from files, [New] creates a [Channel], and [Channel.Send] queues an alert
// without blocking. Alerts are sent one at a time, so they arrive in order. The URL is a secret and never appears in
// logs or errors.
package alert
