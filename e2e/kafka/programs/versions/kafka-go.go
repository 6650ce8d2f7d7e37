// The loops of kafka-go's README.
package main

import (
	"errors"
	"fmt"

	"github.com/segmentio/kafka-go"
)

func newProducer() (func(string, []string), error) {
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...)}
	write := func(topic string, values []string) {
		var messages []kafka.Message
		for _, value := range values {
			messages = append(messages, kafka.Message{Topic: topic, Key: []byte(value), Value: []byte(value)})
		}
		err := writer.WriteMessages(background, messages...)
		var byMessage kafka.WriteErrors
		isPartial := errors.As(err, &byMessage)
		for index, value := range values {
			if isPartial {
				err = byMessage[index]
			}
			report(topic, value, err)
		}
	}
	// A call waits a second for more records, so one caller could not keep up.
	return func(topic string, values []string) { go write(topic, values) }, nil
}

func consume() error {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: group, GroupTopics: topics})
	defer reader.Close()
	for {
		each, err := reader.ReadMessage(background)
		if err != nil {
			return err
		}
		fmt.Println("read", each.Topic, string(each.Value), each.Partition, each.Offset)
	}
}
