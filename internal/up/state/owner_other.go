//go:build !unix

package state

import "errors"

func checkOwner(string) error { return errors.New("relays need Linux or macOS") }
