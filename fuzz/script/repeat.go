package script

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
)

// counter stands for the number of the round in a repeat block, from 1.
const counter = "{n}"

const deepestRepeat = 8

// block is a line of a script, or a repeat block with the lines in it.
type block struct {
	number int
	line   string
	times  int // 0 for a line
	body   []*block
}

// expand calls read for each step of a text, as often as the repeat blocks around it say.
func expand(text string, read func(number int, line string) error) error {
	root := &block{times: 1}
	open, number, blocks := []*block{root}, 0, 0
	for line := range strings.Lines(text) {
		number++
		line = strings.Trim(line, blanks+"\n")
		if line == "" || line[0] == '#' {
			continue
		}
		b, ends, err := parseBlock(number, line, len(open)-1)
		if blocks++; blocks > 2*maxSteps {
			err = errTooLarge
		}
		switch inner := open[len(open)-1]; {
		case err != nil:
			return fmt.Errorf("line %d: %w", number, err)
		case ends:
			open = open[:len(open)-1]
		default:
			if inner.body = append(inner.body, b); b.times > 0 {
				open = append(open, b)
			}
		}
	}
	if len(open) > 1 {
		return fmt.Errorf("line %d: repeat has no end: add a line with the word end", open[len(open)-1].number)
	}
	return (&expansion{read: read}).play(root)
}

// parseBlock reads a line inside so many repeat blocks.
func parseBlock(number int, line string, depth int) (b *block, ends bool, err error) {
	b = &block{number: number, line: fields.Placeholder.ReplaceAllStringFunc(line, strings.ToLower)}
	first, rest, _ := nextField(line) // the parser of the step reports an error
	second, rest, _ := nextField(rest)
	third, _, _ := nextField(rest)
	switch first = strings.ToLower(first); {
	case first == "end" && depth == 0:
		return nil, false, errors.New("end has no repeat: remove it, or add repeat and a number above")
	case first == "end" && second != "":
		return nil, false, errors.New("write end alone on its line")
	case first == "repeat" && depth == deepestRepeat:
		return nil, false, fmt.Errorf("at most %d repeat blocks may be inside each other", deepestRepeat)
	case first == "repeat":
		if b.times, err = strconv.Atoi(second); err != nil || b.times < 1 || b.times > maxSteps || third != "" {
			return nil, false, fmt.Errorf("write repeat and a number from 1 to %d", maxSteps)
		}
	}
	return b, first == "end", nil
}

// expansion bounds the work for a short text that stands for a long one.
type expansion struct {
	read   func(number int, line string) error
	rounds int
	size   int
}

func (e *expansion) play(repeat *block) error {
	for round := 1; round <= repeat.times; round++ {
		if e.rounds++; e.rounds > 2*maxSteps {
			return fmt.Errorf("line %d: %w", repeat.number, errTooLarge)
		}
		for _, b := range repeat.body {
			if b.times > 0 {
				if err := e.play(b); err != nil {
					return err
				}
			} else if err := e.step(b, repeat.number > 0, round); err != nil {
				return fmt.Errorf("line %d: %w", b.number, err)
			}
		}
	}
	return nil
}

func (e *expansion) step(b *block, repeated bool, round int) error {
	line := b.line
	if repeated {
		line = strings.ReplaceAll(line, counter, strconv.Itoa(round))
	}
	if e.size += len(line); e.size > MaxText {
		return errTooLarge
	}
	return e.read(b.number, line)
}

var digits = regexp.MustCompile(`[0-9]+`)

// fold writes lines that differ only in a rising number as repeat blocks.
func fold(lines []string) (folded []string) {
	const mostLines, longestBody, leastRounds = 2000, 12, 4
	if len(lines) > mostLines {
		return lines
	}
	for len(lines) > 0 {
		var best []string
		rounds := 0
		for size := 1; size <= longestBody && size*leastRounds <= len(lines); size++ {
			body := template(lines[:size], lines[size:2*size])
			if n := countRounds(body, lines); n >= leastRounds && n*size > rounds*len(best) {
				best, rounds = body, n
			}
		}
		if best == nil {
			folded, lines = append(folded, lines[0]), lines[1:]
			continue
		}
		folded = append(folded, fmt.Sprintf("repeat %d", rounds))
		for _, line := range best {
			folded = append(folded, "  "+line)
		}
		folded, lines = append(folded, "end"), lines[rounds*len(best):]
	}
	return folded
}

// template returns the lines of a first round with the counter for each 1 that is 2 in the second round.
func template(first, second []string) []string {
	body := make([]string, len(first))
	for i := range first {
		next := digits.FindAllString(second[i], -1)
		body[i] = digits.ReplaceAllStringFunc(first[i], func(number string) string {
			counts := number == "1" && len(next) > 0 && next[0] == "2"
			if next = next[min(1, len(next)):]; counts {
				return counter
			}
			return number
		})
	}
	return body
}

// countRounds returns how many rounds of a body the lines begin with.
func countRounds(body, lines []string) (n int) {
	for ; len(lines) >= len(body); lines = lines[len(body):] {
		round := strconv.Itoa(n + 1)
		same := func(line, pattern string) bool { return line == strings.ReplaceAll(pattern, counter, round) }
		if !slices.EqualFunc(lines[:len(body)], body, same) {
			break
		}
		n++
	}
	return n
}
