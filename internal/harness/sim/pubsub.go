package sim

import "github.com/alicebob/miniredis/v2/proto"

// LoseMessages drops the client's next n pub/sub messages. PUBLISH still counts it as a receiver.
func (c *Client) LoseMessages(n int) {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	c.messagesToLose = n
}

// subscribe executes SUBSCRIBE and starts forwarding messages to the request's connection.
func (n *Node) subscribe(r *request) string {
	sub := n.server.NewSubscriber()
	n.world.subscribers = append(n.world.subscribers, sub)
	r.conn.subscribers = append(r.conn.subscribers, sub)
	encode := proto.Array
	if r.conn.peer.Resp3 {
		encode = proto.Push
	}
	reply := ""
	for i, channel := range r.args[1:] {
		sub.Subscribe(channel)
		reply += encode(proto.String("subscribe"), proto.String(channel), proto.Int(i+1))
	}

	// PUBLISH holds the world's mutex until its message is received, and delivery needs the same
	// mutex. The queue between them prevents a deadlock.
	queue := make(chan string, 10_000)
	go func() {
		defer close(queue)
		for m := range sub.Messages() {
			queue <- encode(proto.String("message"), proto.String(m.Channel), proto.String(m.Message))
		}
	}()
	go func() {
		for message := range queue {
			r.conn.deliverMessage(message)
		}
	}()
	return reply
}

func (cn *conn) deliverMessage(message string) {
	cn.client.waitWhilePaused()
	cn.client.world.mu.Lock()
	defer cn.client.world.mu.Unlock()
	if cn.client.messagesToLose > 0 {
		cn.client.messagesToLose--
		return
	}
	if cn.err == nil && !cn.node.down && !cn.node.hung {
		cn.deliver(message)
	}
}
