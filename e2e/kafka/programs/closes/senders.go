// Sends records with sarama or franz-go. closes.ts says how it is called.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

func ibmSarama(brokers []string, logsIn bool) error {
	config := sarama.NewConfig()
	config.Producer.Return.Successes = true
	config.Net.SASL.Enable, config.Net.SASL.User, config.Net.SASL.Password = logsIn, "ann", "secret"
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	message := sarama.ProducerMessage{Topic: "orders", Value: sarama.StringEncoder("v")}
	_, _, err = producer.SendMessage(&message)
	return err
}

func franzGo(brokers []string, logsIn bool) error {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.MetadataMinAge(250 * time.Millisecond)}
	if logsIn {
		options = append(options, kgo.SASL(plain.Auth{User: "ann", Pass: "secret"}.AsMechanism()))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	record := kgo.Record{Topic: "orders", Value: []byte("v")}
	return client.ProduceSync(context.Background(), &record).FirstErr()
}

func main() {
	senders := map[string]func([]string, bool) error{"sarama": ibmSarama, "franz-go": franzGo}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if err := senders[os.Args[1]](strings.Split(os.Args[2], ","), lines.Text() == "sasl"); err != nil {
			fmt.Printf("%q\n", err)
		} else {
			fmt.Println("ok")
		}
	}
}
