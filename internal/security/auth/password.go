package auth

import (
	"fmt"
	"strings"
)

// maxPasswordFile bounds the file of a password, in bytes.
const maxPasswordFile = 4 << 10

// ReadPassword returns the password for another service from a file, which other users must not be
// able to read. A final line break is not part of the password.
func ReadPassword(file string) (string, error) {
	text, err := ReadPrivate(file, maxPasswordFile)
	if err != nil {
		return "", err
	}
	password := strings.TrimRight(string(text), "\r\n")
	if password == "" || strings.ContainsAny(password, "\r\n") {
		return "", fmt.Errorf("%s: expected one line with the password or token", file)
	}
	return password, nil
}
