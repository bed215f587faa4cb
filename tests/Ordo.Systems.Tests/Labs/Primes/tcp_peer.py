"""Clients and servers of the prime lab, written from the assignment with Python's standard library alone.

tcp_peer.py client HOST PORT N...   sends each number as unterminated text, prints it with the answer
tcp_peer.py serve STYLE             prints its port, serves one client:
    plain            answers as the original server does
    bytewise         answers one byte at a time
    closes           answers twice, then closes
    resets           answers twice, then resets the connection
    unexpected       answers with something else
"""
import socket
import struct
import sys


def is_prime(number):
    return number > 1 and all(number % divisor for divisor in range(2, int(number ** 0.5) + 1))


def run_client(host, port, numbers):
    with socket.create_connection((host, int(port))) as connection:
        for number in numbers:
            connection.sendall(number.encode())
            print(number, connection.recv(1024).decode())


def format_response(text, style):
    result = "is prime" if is_prime(int(text)) else "is not prime"
    return "it is a number" if style == "unexpected" else result


def serve(style):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        print(listener.getsockname()[1])
        connection, _ = listener.accept()
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        served = 0
        while True:
            text = connection.recv(1024).decode()
            if not text:
                break
            response = format_response(text, style).encode()
            for chunk in ([bytes([byte]) for byte in response] if style == "bytewise" else [response]):
                connection.sendall(chunk)
            served += 1
            if style in ("closes", "resets") and served == 2:
                if style == "resets":
                    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                break
        connection.close()


if sys.argv[1] == "serve":
    serve(sys.argv[2])
else:
    run_client(sys.argv[2], sys.argv[3], sys.argv[4:])
