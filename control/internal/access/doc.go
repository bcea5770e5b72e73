// Package access makes and checks the credentials of the control API, and limits how often callers may call.
package access
