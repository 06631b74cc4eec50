// go-redis; see SentinelClients.java.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

func report(event string, mark any) {
	fmt.Println("go-redis", event, mark, time.Now().UnixMilli())
}

func repeat(step func() error) {
	for {
		time.Sleep(500 * time.Millisecond)
		if err := step(); err != nil && err != redis.Nil {
			fmt.Fprintln(os.Stderr, time.Now().UnixMilli(), err)
		}
	}
}

func main() {
	ca, err := os.ReadFile("ca.crt")
	if err != nil {
		panic(err)
	}
	client := newClient(os.Getenv("TOKEN"), ca)
	ctx := context.Background()
	go repeat(func() error {
		for {
			job, err := client.BLPop(ctx, 2*time.Second, "jobs:go-redis").Result()
			if err != nil {
				return err
			}
			report("took", job[1])
		}
	})
	repeat(func() error {
		mark := time.Now().UnixMilli()
		if err := client.SAdd(ctx, "written:go-redis", mark).Err(); err != nil {
			return err
		}
		report("wrote", mark)
		return client.RPush(ctx, "jobs:go-redis", mark).Err()
	})
}
