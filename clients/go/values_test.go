package lockservice_test

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"math/big"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

type (
	order    struct{ ID int }
	customer struct{ ID int }
	caseless struct{ name string }
)

func (c caseless) MarshalText() ([]byte, error) { return []byte(strings.ToLower(c.name)), nil }

func TestValueThatJSONWouldDamageIsNotSent(t *testing.T) {
	t.Parallel()
	for name, value := range map[string]any{
		"unexported":   struct{ cents int }{4711},
		"nested-error": []map[string]any{{"cause": errors.New("no paper")}},
		"big-by-value": struct{ Cents big.Int }{*big.NewInt(4711)},
		"binary-text":  &struct{ Text string }{"\xff"},
		"binary-key":   map[string]int{"\xff": 1},
		"same-key":     map[caseless]int{{"a"}: 1, {"A"}: 2},
		"nan":          math.NaN(),
		"options":      &lockservice.MessageOptions{Priority: 3},
		"message":      lockservice.OutgoingMessage{Body: 1},
		"batch":        []lockservice.OutgoingMessage{{Body: 1}, {Body: 2}},
		"same-field": struct {
			order
			*customer
		}{order{1}, &customer{2}},
		"embedded-time": struct {
			time.Time
			Cents int
		}{time.Now(), 4711},
	} {
		enqueue := lockservice.Object{"enqueue": lockservice.Object{"queue": "damaged", "body": value}}
		for i, err := range []error{
			errorOf(client.Queue("damaged").Enqueue(ctx, value)),
			errorOf(client.Queue("damaged").EnqueueAll(ctx, []lockservice.OutgoingMessage{{Body: 1}, {Body: value}})),
			errorOf(client.Config("damaged").Put(ctx, value)),
			errorOf(client.Transact(ctx, lockservice.Transaction{Then: []lockservice.Object{enqueue}})),
			client.Once(name).Get(ctx, new(any), func(context.Context) (any, error) { return value, nil }),
		} {
			if err == nil || errors.As(err, new(*lockservice.Error)) {
				t.Errorf("Call %d sent the value %s: %v", i, name, err)
			}
		}
	}
}

func TestCommonValuesArriveWhole(t *testing.T) {
	t.Parallel()
	value := &struct {
		sync.Mutex
		order
		At      time.Time
		Big     big.Int
		Bytes   []byte
		ID      int64
		Nothing *time.Time
		Set     map[int]struct{}
		Omitted error `json:"-"`
		cache   string
	}{
		order: order{1}, At: time.Unix(1, 2).UTC(), Big: *big.NewInt(math.MinInt64), Bytes: []byte{0xff}, ID: 1<<53 + 1,
		Set: map[int]struct{}{7: {}}, Omitted: errors.New("local"), cache: "\xff",
	}
	value.Lock()
	defer value.Unlock()
	var read [3]any
	must(client.Queue("whole").Enqueue(ctx, value))(t)
	must(client.Config("whole").Put(ctx, value))(t)
	expectError(t, must(client.Queue("whole").Dequeue(ctx))(t)[0].Decode(&read[0]), nil)
	expectError(t, must(client.Config("whole").Get(ctx))(t).Decode(&read[1]), nil)
	expectError(t, client.Once("whole").Get(ctx, &read[2], func(context.Context) (any, error) { return value, nil }), nil)
	for _, one := range read {
		if text := must(json.Marshal(one))(t); string(text) != string(must(json.Marshal(value))(t)) {
			t.Errorf("The value arrived as %s.", text)
		}
	}
}
