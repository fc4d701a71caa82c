package reports

import "strconv"

// maskedByte stands for a byte that was not recorded: part of a credential.
const maskedByte = -1

// parseHex returns the bytes of the hex field of an event, and what stands
// behind them: a note that bytes were cut. A masked byte is "**" or "xx".
func parseHex(field string) (cells []int, note string) {
	for i := 0; i < len(field); {
		if field[i] == ' ' {
			i++
			continue
		}
		if i+2 > len(field) {
			return cells, field[i:]
		}
		pair := field[i : i+2]
		n, err := strconv.ParseUint(pair, 16, 8)
		switch {
		case pair == "**" || pair == "xx":
			cells = append(cells, maskedByte)
		case err == nil:
			cells = append(cells, int(n))
		default:
			return cells, field[i:]
		}
		i += 2
	}
	return cells, ""
}
