package main

import "fmt"

// [v5/MQTT-3.3.1-1]
func main() {
	const two = 2
	n := two
	if n > two &&
		n >= two {
		fmt.Print("more ")
	}
	n += 3
	fmt.Print(n)
}
