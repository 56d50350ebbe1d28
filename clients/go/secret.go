package lockservice

import (
	"fmt"
	"io"
)

const redacted = "[redacted]"

// A Secret is a string that package fmt cannot print, even as part of another value. The zero value is the empty string.
type Secret struct {
	// The value is kept in a closure. A Format method would not be enough, because fmt does not call methods on unexported fields.
	value func() string
}

// NewSecret wraps an API key or bearer token for [Options].
func NewSecret(value string) Secret {
	return Secret{func() string { return value }}
}

// Format implements [fmt.Formatter]. It prints a placeholder.
func (Secret) Format(state fmt.State, _ rune) {
	_, _ = io.WriteString(state, redacted)
}

func (s Secret) reveal() string {
	if s.value == nil {
		return ""
	}
	return s.value()
}
