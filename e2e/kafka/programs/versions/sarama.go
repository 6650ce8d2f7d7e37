// The loops of sarama's examples.
package main

import (
	"fmt"

	"github.com/IBM/sarama"
)

func newProducer() (func(string, []string), error) {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewAsyncProducer(brokers, config)
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			select {
			case each := <-producer.Successes():
				report(each.Topic, each.Metadata.(string), nil)
			case each := <-producer.Errors():
				report(each.Msg.Topic, each.Msg.Metadata.(string), each.Err)
			}
		}
	}()
	return func(topic string, values []string) {
		for _, value := range values {
			text := sarama.StringEncoder(value)
			producer.Input() <- &sarama.ProducerMessage{Topic: topic, Key: text, Value: text, Metadata: value}
		}
	}, nil
}

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for each := range claim.Messages() {
		fmt.Println("read", each.Topic, string(each.Value), each.Partition, each.Offset)
		session.MarkMessage(each, "")
	}
	return nil
}

func consume() error {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.RackID = rack
	consumer, err := sarama.NewConsumerGroup(brokers, group, config)
	if err != nil {
		return err
	}
	defer consumer.Close()
	for {
		if err := consumer.Consume(background, topics, handler{}); err != nil {
			return err
		}
	}
}
