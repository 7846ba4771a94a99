package render

import "bytes"

// MissingPasswords names a function from a list of complaints to those that count. Bitnami's charts pass it the passwords that the
// values lack, and refuse an upgrade if any remains. By default, all count.
const MissingPasswords = "_missingPasswords"

const passwordGuard = `define "common.errors.upgrade.passwords.empty"`

// interceptGuard moves no line.
func interceptGuard(source []byte) []byte {
	if !bytes.Contains(source, []byte(passwordGuard)) {
		return source
	}
	call := ` }}{{ $_ := set . "validationErrors" (` + MissingPasswords + ` (toStrings .validationErrors))`
	return bytes.Replace(source, []byte(passwordGuard), []byte(passwordGuard+call), 1)
}
