package sim

import "fmt"

// Resource is the storage that a lock protects: one integer. It remembers the highest fencing token
// that it has seen and rejects lower ones. Clients without fencing pass the token 0.
type Resource struct {
	name         string
	value        int
	highestToken int64
}

// AddResource adds a resource with an initial value.
func (w *World) AddResource(name string, value int) *Resource {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := &Resource{name: name, value: value}
	w.resources = append(w.resources, r)
	return r
}

// Read returns the resource's value, and reports whether the fencing token was accepted.
func (c *Client) Read(r *Resource, token int64) (value int, ok bool) {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	if !c.access(r, token, Read, fmt.Sprintf("reads %s: %d", r.name, r.value)) {
		return 0, false
	}
	return r.value, true
}

// Write overwrites the resource's value, and reports whether the fencing token was accepted.
func (c *Client) Write(r *Resource, value int, token int64) bool {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	if !c.access(r, token, Write, fmt.Sprintf("writes %s: %d", r.name, value)) {
		return false
	}
	r.value = value
	return true
}

// access checks a fencing token and records the result.
func (c *Client) access(r *Resource, token int64, kind Kind, text string) bool {
	if token < r.highestToken {
		text = fmt.Sprintf("%s rejected: fence %d < %d", kind, token, r.highestToken)
		c.world.record(Event{Kind: kind, Client: c.name, Key: r.name, Outcome: Failed, Text: text})
		return false
	}
	r.highestToken = token
	c.world.record(Event{Kind: kind, Client: c.name, Key: r.name, Outcome: OK, Text: text})
	return true
}
