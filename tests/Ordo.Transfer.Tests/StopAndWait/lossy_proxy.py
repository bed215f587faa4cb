"""A UDP proxy for one client of the stop-and-wait protocol: lossy_proxy.py PORT SERVER_PORT

In each direction it drops one of every five messages, duplicates one, and delivers one after a later message. It
passes every retransmission, so no message uses up the client's five attempts. It prints each fault.
"""
import socket
import sys


class Direction:
    def __init__(self, name, faults):
        self.name, self.faults = name, faults
        self.seen, self.held = set(), []

    def forward(self, datagram):
        """Returns the datagrams to send now."""
        if datagram in self.seen:
            return [datagram]
        fault = self.faults[len(self.seen) % len(self.faults)]
        self.seen.add(datagram)
        if fault:
            print(fault, self.name)
        if fault == "drop":
            return []
        if fault == "delay":
            self.held.append(datagram)
            return []
        late, self.held = self.held, []
        return [datagram] * (2 if fault == "duplicate" else 1) + late


proxy = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
proxy.bind(("127.0.0.1", int(sys.argv[1])))
server, client = ("127.0.0.1", int(sys.argv[2])), None
requests = Direction("request", [None, "drop", "duplicate", "delay", None])
acks = Direction("ack", ["drop", "duplicate", "delay", None, None])
print("ready")
while True:
    received, sender = proxy.recvfrom(65536)
    if sender != server:
        client = sender
    direction, target = (acks, client) if sender == server else (requests, server)
    for outgoing in direction.forward(received):
        proxy.sendto(outgoing, target)
