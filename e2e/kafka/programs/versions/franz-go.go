// The loops of franz-go's README.
package main

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

func newProducer() (func(string, []string), error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...))
	return func(topic string, values []string) {
		for _, value := range values {
			record := &kgo.Record{Topic: topic, Key: []byte(value), Value: []byte(value)}
			client.Produce(background, record, func(each *kgo.Record, err error) {
				report(topic, string(each.Value), err)
			})
		}
	}, err
}

func consume() error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...), kgo.Rack(rack))
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(background)
		if err := fetches.Err(); err != nil {
			return err
		}
		fetches.EachRecord(func(each *kgo.Record) {
			fmt.Println("read", each.Topic, string(each.Value), each.Partition, each.Offset)
		})
	}
}
