"""A client of the replicated file system. Like the original, it uses one connection and one recv for each command.

It reads "PORT COMMAND" from each line of its input, sends the command to that port, and prints the response.
"""
import base64
import socket
import sys

for line in sys.stdin:
    port, command = line.rstrip("\n").split(" ", 1)
    with socket.create_connection(("127.0.0.1", int(port)), 5) as connection:
        connection.settimeout(60)
        connection.sendall(base64.b64encode(command.encode()))
        print(repr(base64.b64decode(connection.recv(1024).split(b"-")[0]).decode()), flush=True)
