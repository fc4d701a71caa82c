package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// figure is a row of the table of costs.
type figure struct {
	name     string
	decimals int
	of       func(measurement) float64
	ratio    bool // a second row divides the figure by that of the base
}

var figures = []figure{
	{name: "wall time, s", decimals: 1, ratio: true, of: func(m measurement) float64 { return m.wall.Seconds() }},
	{name: "CPU time, s", decimals: 1, ratio: true, of: func(m measurement) float64 { return m.cpu.Seconds() }},
	{name: "peak memory, MB PSS", of: func(m measurement) float64 { return float64(m.peak.KB) / 1024 }},
	{name: "peak processes", of: func(m measurement) float64 { return float64(m.peak.Processes) }},
	{name: "connections", of: func(m measurement) float64 { return float64(m.connections) }},
	{name: "scenarios played", of: func(m measurement) float64 { return float64(m.scenarios) }},
	{name: "failed statements", of: func(m measurement) float64 { return float64(len(m.failed)) }},
	{name: "failures", of: func(m measurement) float64 { return float64(m.failures) }},
	{name: "findings with a script", of: func(m measurement) float64 { return float64(m.scripts) }},
}

func (f figure) median(s series) float64 {
	var values []float64
	for _, m := range s.runs {
		values = append(values, f.of(m))
	}
	return median(values)
}

// median needs at least one value.
func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// report returns all tables. The first series is the default run of the base.
func report(all []series) string {
	base := all[0]
	tables := []string{costs(all)}
	for _, s := range all[1:] {
		if s.mode.name == base.mode.name {
			tables = append(tables, differences(base, s))
		}
	}
	for _, s := range all[1:] {
		if table := phases(s); table != "" {
			tables = append(tables, table)
		}
	}
	return strings.Join(tables, "\n")
}

// costs returns a table with a column for each series.
func costs(all []series) string {
	base := all[0]
	head := []string{fmt.Sprintf("median of %d", len(base.runs))}
	for _, s := range all {
		head = append(head, s.name())
	}
	rows := [][]string{head}
	for _, f := range figures {
		values := []string{f.name}
		ratios := []string{"  ratio to " + base.name()}
		for _, s := range all {
			values = append(values, fmt.Sprintf("%.*f", f.decimals, f.median(s)))
			ratios = append(ratios, fmt.Sprintf("%.2f", f.median(s)/f.median(base)))
		}
		rows = append(rows, values)
		if f.ratio {
			rows = append(rows, ratios)
		}
	}
	return align(rows)
}

// differences lists the statements that fail in more runs of one series than of the other.
func differences(base, other series) string {
	counts := map[string][2]int{}
	for i, s := range []series{base, other} {
		for _, m := range s.runs {
			for _, key := range m.failed {
				count := counts[key]
				count[i]++
				counts[key] = count
			}
		}
	}
	rows := [][]string{{"runs that fail", base.name(), other.name()}}
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		if count := counts[key]; count[0] != count[1] {
			rows = append(rows, []string{key, fmt.Sprint(count[0]), fmt.Sprint(count[1])})
		}
	}
	if len(rows) == 1 {
		return "The same statements fail in the default runs of both builds.\n"
	}
	return align(rows)
}

// phases returns the median start and duration of each phase, or "" if the results have no phases.
func phases(s series) string {
	// A name may appear several times in a run.
	type key struct {
		name       string
		occurrence int
	}
	var order []key
	starts := map[key][]float64{}
	durations := map[key][]float64{}
	for _, m := range s.runs {
		seen := map[string]int{}
		for _, p := range m.phases {
			k := key{p.Name, seen[p.Name]}
			seen[p.Name]++
			if starts[k] == nil {
				order = append(order, k)
			}
			starts[k] = append(starts[k], p.StartMs/1000)
			durations[k] = append(durations[k], p.DurationMs/1000)
		}
	}
	if len(order) == 0 {
		return ""
	}
	rows := [][]string{{"phases of " + s.name(), "start, s", "duration, s"}}
	for _, k := range order {
		start := fmt.Sprintf("%.1f", median(starts[k]))
		duration := fmt.Sprintf("%.1f", median(durations[k]))
		rows = append(rows, []string{k.name, start, duration})
	}
	return align(rows)
}

// align lays out a table, with the first column aligned left and the others right.
func align(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len(cell))
		}
	}
	var table strings.Builder
	for _, row := range rows {
		fmt.Fprintf(&table, "%-*s", widths[0], row[0])
		for i := 1; i < len(row); i++ {
			fmt.Fprintf(&table, "  %*s", widths[i], row[i])
		}
		table.WriteByte('\n')
	}
	return table.String()
}
