// What the Go clients share. Each is built with this file. versions/clients.ts says how it is called.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

var (
	background          = context.Background()
	brokers             = strings.Split(os.Args[1], ",")
	group, rack, topics = os.Args[2], os.Args[3], os.Args[4:]
)

func report(topic, value string, err error) {
	if err != nil {
		log.Print(err)
		fmt.Println("failed", topic, value)
	} else {
		fmt.Println("acked", topic, value)
	}
}

func main() {
	send, err := newProducer()
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for {
			log.Print(consume())
			fmt.Println("crashed")
			time.Sleep(time.Second)
		}
	}()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		send(fields[0], fields[1:])
	}
}
