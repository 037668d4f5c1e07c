package main

import "bytes"

// lineWriter calls handle for each complete line that is written to it.
type lineWriter struct {
	handle  func(line []byte)
	pending []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.pending = append(w.pending, p...)
	for {
		line, rest, complete := bytes.Cut(w.pending, []byte("\n"))
		if !complete {
			return len(p), nil
		}
		w.handle(line)
		w.pending = rest
	}
}
