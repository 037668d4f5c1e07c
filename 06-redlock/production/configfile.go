package redlock

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/redislock/internal/lockcore"
)

// maxConfigSize is the size of the largest input that ReadConfig accepts.
const maxConfigSize = 1 << 20

// Duration is a [time.Duration] that is written as a string, such as "1m30s".
type Duration time.Duration

// UnmarshalText parses a non-negative duration.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	if err != nil || parsed < 0 {
		return errors.New(`must be a duration with a unit, such as "50ms", "30s", "10m" or "24h"`)
	}
	*d = Duration(parsed)
	return nil
}

// MarshalText formats the duration as [time.Duration.String] does.
func (d Duration) MarshalText() ([]byte, error) {
	return []byte(time.Duration(d).String()), nil
}

// ReadConfig reads a [Config] from a JSON object of at most 1 MiB. It rejects unknown and duplicate
// fields. Errors name the field but never quote its value, which could be a password.
func ReadConfig(r io.Reader) (Config, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxConfigSize+1))
	if err != nil {
		return Config{}, configError(err)
	}
	if len(data) > maxConfigSize {
		return Config{}, configError(errors.New("the file is larger than 1 MiB"))
	}
	data = bytes.TrimPrefix(data, []byte("\uFEFF")) // some editors add a byte order mark
	if err := checkSyntax(data); err != nil {
		return Config{}, configError(err)
	}

	var c Config
	if err := c.decodeObject(data); err != nil {
		return Config{}, configError(err)
	}
	if err := c.validateNodes(); err != nil {
		return Config{}, configError(err)
	}
	return c, nil
}

// checkSyntax checks that data is one JSON value, and reports the line of a syntax error.
func checkSyntax(data []byte) error {
	err := json.Unmarshal(data, new(json.RawMessage))
	var syntaxErr *json.SyntaxError
	if errors.As(err, &syntaxErr) {
		line := 1 + bytes.Count(data[:syntaxErr.Offset], []byte("\n"))
		return fmt.Errorf("line %d: %w (the file must be JSON in UTF-8, "+
			"without comments or trailing commas)", line, err)
	}
	return err
}

// decodeObject decodes field by field, because json.Unmarshal accepts duplicates and does not
// always say which field is invalid.
func (c *Config) decodeObject(data []byte) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	if token, err := dec.Token(); err != nil || token != json.Delim('{') {
		return errors.New("the file must be one object in braces")
	}
	seen := make(map[string]bool)
	for dec.More() {
		token, err := dec.Token()
		if err != nil {
			return err
		}
		name := strings.ToLower(fmt.Sprint(token)) // json.Unmarshal ignores case too
		if seen[name] {
			return fmt.Errorf("duplicate field %s", lockcore.Quote(name))
		}
		seen[name] = true
		if err := c.decodeField(dec, name); err != nil {
			return err
		}
	}
	return nil
}

// decodeField decodes the next value into the named field.
func (c *Config) decodeField(dec *json.Decoder, name string) error {
	fields := map[string]any{
		"nodes":           &c.Nodes,
		"username":        &c.Username,
		"password_env":    &c.PasswordEnv,
		"request_timeout": &c.RequestTimeout,
		"retry_delay":     &c.RetryDelay,
		"max_retry_delay": &c.MaxRetryDelay,
		"renew_every":     &c.RenewEvery,
		"max_hold":        &c.MaxHold,
	}
	field, ok := fields[name]
	if !ok {
		return fmt.Errorf("unknown field %s", lockcore.Quote(name))
	}
	err := dec.Decode(field)
	switch wrongType := errors.As(err, new(*json.UnmarshalTypeError)); {
	case wrongType && name == "nodes":
		return errors.New(`nodes must be a list, such as ["redis-1:6379", "redis-2:6379"]`)
	case wrongType:
		return fmt.Errorf("%s must be a string", name)
	case err != nil:
		return fmt.Errorf("%s: %w", name, err)
	default:
		return nil
	}
}
