// The same as tests/recipes/contender.cpp, with go-zookeeper's Lock. Arguments: SERVERS BASE TURNS.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/samuel/go-zookeeper/zk"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	log.SetOutput(io.Discard)
	base := os.Args[2]
	turns, err := strconv.Atoi(os.Args[3])
	check(err)
	client, _, err := zk.Connect(strings.Split(os.Args[1], ","), 30*time.Second)
	check(err)
	defer client.Close()
	open := zk.WorldACL(zk.PermAll)
	lock := zk.NewLock(client, base+"/recipe", open)
	crowded := 0
	for turn := 0; turn < turns; turn++ {
		check(lock.Lock())
		own, err := client.Create(base+"/inside/w-", nil, zk.FlagEphemeral|zk.FlagSequence, open)
		check(err)
		inside, _, err := client.Children(base + "/inside")
		check(err)
		if len(inside) > 1 {
			crowded++
		}
		check(client.Delete(own, -1))
		check(lock.Unlock())
	}
	fmt.Printf("turns=%d crowded=%d\n", turns, crowded)
}
