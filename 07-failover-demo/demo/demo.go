package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// demo runs the selected acts.
type demo struct {
	options
	log     *console
	jsonOut io.Writer
	metrics metricsStore
}

// results is the output of -json.
type results struct {
	Queue []queueResult `json:"queue"`
	Sales []saleResult  `json:"results"`
	Wait  []waitResult  `json:"wait"`
}

// run returns an error if an act fails or its outcome differs from the documented one.
func (d *demo) run(ctx context.Context) error {
	start := time.Now()
	if d.embedded {
		d.log.linef("redis-server not found: apt-get install redis-server, or brew install redis.")
		d.log.linef("Using embedded servers where possible.")
	}
	if d.metricsAddr != "" {
		url, stop, err := d.metrics.serve(d.metricsAddr)
		if err != nil {
			return err
		}
		defer stop()
		d.log.linef("Prometheus metrics: %s", url)
	}

	res, err := d.runActs(ctx)
	if ctx.Err() != nil {
		return errors.New("interrupted; all servers and workers have been stopped")
	}
	if err != nil {
		return err
	}
	if d.json {
		if err := json.NewEncoder(d.jsonOut).Encode(res); err != nil {
			return err
		}
	} else if len(res.Sales) > 0 {
		d.log.summary(res.Sales, d.options)
	}
	d.log.linef("\nFinished in %.0f s.", time.Since(start).Seconds())
	return res.check()
}

func (d *demo) runActs(ctx context.Context) (results, error) {
	res := results{Sales: d.runSales(ctx)}
	var waitErr, queueErr error
	if d.waitAct && ctx.Err() == nil {
		res.Wait, waitErr = d.runWaitAct(ctx)
	}
	if d.queueAct && ctx.Err() == nil {
		res.Queue, queueErr = d.runQueueAct(ctx)
	}
	return res, errors.Join(waitErr, queueErr)
}

func (d *demo) runSales(ctx context.Context) []saleResult {
	var sales []saleResult
	for _, a := range d.acts {
		if missing := a.missingRequirement(d.embedded); missing != "" {
			d.log.skipped(a.id, missing)
			continue
		}
		d.log.actHeader(a)
		for _, l := range d.locks {
			if nodeCount(l) == 0 && a.id != actNoFault {
				continue // the local mutex already fails without a fault
			}
			result := d.runSale(ctx, a, l)
			if ctx.Err() != nil {
				return sales
			}
			d.log.saleRow(result)
			sales = append(sales, result)
		}
	}
	return sales
}

// withServers runs fn and then stops the servers that it has started.
func (d *demo) withServers(fn func(*redistest.Scope) error) error {
	return redistest.WithScope(d.keepFiles, func(scope *redistest.Scope) error {
		if d.keepFiles {
			d.log.linef("    files kept in %s", scope.Root)
		}
		return fn(scope)
	})
}

// check returns an error that lists the undocumented outcomes, if there are any.
func (r results) check() error {
	var unexpected []string
	for _, sale := range r.Sales {
		if !sale.AsDocumented {
			unexpected = append(unexpected, fmt.Sprintf("act %s with %s", sale.Act, sale.Lock))
		}
	}
	for _, wait := range r.Wait {
		if !wait.asDocumented() {
			unexpected = append(unexpected, "act wait: "+wait.label)
		}
	}
	if len(unexpected) > 0 {
		return fmt.Errorf("not as documented: %s", strings.Join(unexpected, ",\n  "))
	}
	return nil
}
