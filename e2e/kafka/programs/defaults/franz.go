// franz-go with default settings. acceptance/applications.ts and queues.ts say how it is called.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

const transactionRecords = 30

var background = context.Background()

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Args[2], ",")...))...)
	check(err)
	return client
}

func produce(topic string, isTransactional bool) {
	options := []kgo.Opt{kgo.DefaultProduceTopic(topic)}
	if isTransactional {
		options = append(options, kgo.TransactionalID(topic))
	}
	client := connect(options...)
	defer client.Close()
	lines := bufio.NewScanner(os.Stdin)
	sendNext := func() bool {
		if !lines.Scan() {
			return false
		}
		key, value, _ := strings.Cut(lines.Text(), "\t")
		client.Produce(background, kgo.KeyStringRecord(key, value), func(_ *kgo.Record, err error) { check(err) })
		return true
	}
	for hasMore := true; hasMore; {
		if !isTransactional {
			hasMore = sendNext()
			continue
		}
		check(client.BeginTransaction())
		for count := 0; hasMore && count < transactionRecords; count++ {
			hasMore = sendNext()
		}
		check(client.Flush(background))
		check(client.EndTransaction(background, kgo.TryCommit))
	}
	check(client.Flush(background))
}

// poll handles records until SIGTERM.
func poll(client *kgo.Client, handle func(*kgo.Record)) {
	running, stop := signal.NotifyContext(background, syscall.SIGTERM)
	defer stop()
	for running.Err() == nil {
		fetches := client.PollFetches(running)
		fetches.EachRecord(handle)
		if running.Err() == nil {
			check(fetches.Err())
		}
	}
}

func consume(group string, topics []string) {
	client := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...))
	defer client.Close()
	poll(client, func(each *kgo.Record) {
		fmt.Printf("%s\t%d\t%d\t%s\t%s\n", each.Topic, each.Partition, each.Offset, each.Key, each.Value)
	})
}

func work(name string) {
	client := connect(kgo.ShareGroup(name), kgo.ConsumeTopics(name))
	defer client.Close()
	poll(client, func(job *kgo.Record) {
		if strings.HasPrefix(string(job.Value), "good") {
			fmt.Printf("%s\n", job.Value)
			job.Ack(kgo.AckAccept)
		} else {
			job.Ack(kgo.AckRelease)
		}
	})
}

func main() {
	switch os.Args[1] {
	case "produce":
		produce(os.Args[3], os.Args[4] == "transactional")
	case "consume":
		consume(os.Args[3], os.Args[4:])
	default:
		work(os.Args[3])
	}
}
