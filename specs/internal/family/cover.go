package family

import "slices"

// cover returns rows of at most width tokens that have every pair (strength 2) or triple
// (strength 3) of tokens that do not clash. It is greedy: a row begins with the first
// combination that is still missing, and takes the token that adds most new ones.
//
// A token that masks may hide what the others in its row would show, so a row counts only for
// the combinations that have all its masking tokens.
func cover(tokens []int, clash func(a, b int) bool, masks func(int) bool, strength, width int) []scenario {
	n := len(tokens)
	c := coverage{n: n, strength: strength, clash: make([]bool, n*n), done: make([]bool, n*n*(1+(strength-2)*(n-1)))}
	for i := range c.clash {
		c.clash[i] = i/n == i%n || clash(tokens[i/n], tokens[i%n])
	}
	for _, t := range tokens {
		c.masks = append(c.masks, masks(t))
	}
	var rows []scenario
	for _, row := range c.combinations() {
		if c.done[c.index(row...)] {
			continue
		}
		c.done[c.index(row...)] = true
		for len(row) < width {
			t, ok := c.best(row, len(rows))
			if !ok {
				break
			}
			c.completed(row, t, func(index int) { c.done[index] = true })
			row = append(row, t)
		}
		slices.Sort(row)
		for i, t := range row {
			row[i] = tokens[t]
		}
		rows = append(rows, row)
	}
	return rows
}

// coverage tracks combinations of the numbers below n.
type coverage struct {
	n, strength int
	clash, done []bool
	masks       []bool
}

func (c coverage) fits(row scenario, t int) bool {
	return !slices.ContainsFunc(row, func(other int) bool { return c.clash[other*c.n+t] })
}

func (c coverage) combinations() []scenario {
	rows := []scenario{{}}
	for range c.strength {
		var longer []scenario
		for _, row := range rows {
			for t := range c.n {
				if (len(row) == 0 || t > row[len(row)-1]) && c.fits(row, t) {
					longer = append(longer, append(slices.Clip(row), t))
				}
			}
		}
		rows = longer
	}
	return rows
}

// index returns the place of a pair or triple in done, whatever its order.
func (c coverage) index(t ...int) int {
	if len(t) == 2 {
		return min(t[0], t[1])*c.n + max(t[0], t[1])
	}
	low, high := min(t[0], t[1], t[2]), max(t[0], t[1], t[2])
	return (low*c.n+t[0]+t[1]+t[2]-low-high)*c.n + high
}

// completed visits the combinations that a token which does not mask adds to a row.
func (c coverage) completed(row scenario, t int, visit func(index int)) {
	all := c.masking(row...)
	for i, a := range row {
		if c.strength == 2 {
			if c.masking(a) == all {
				visit(c.index(a, t))
			}
			continue
		}
		for _, b := range row[:i] {
			if c.masking(a, b) == all {
				visit(c.index(a, b, t))
			}
		}
	}
}

// masking counts the tokens that mask.
func (c coverage) masking(tokens ...int) (n int) {
	for _, t := range tokens {
		if c.masks[t] {
			n++
		}
	}
	return n
}

// best returns the token that adds most to a row. The turn spreads ties over the tokens.
func (c coverage) best(row scenario, turn int) (best int, ok bool) {
	most := 0
	for i := range c.n {
		t, gain := (i+turn)%c.n, 0
		if c.masks[t] || !c.fits(row, t) {
			continue
		}
		c.completed(row, t, func(index int) {
			if !c.done[index] {
				gain++
			}
		})
		if gain > most {
			best, most = t, gain
		}
	}
	return best, most > 0
}
