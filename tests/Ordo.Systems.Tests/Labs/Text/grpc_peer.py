"""Independent clients and a server for the gRPC services. Results are printed as lines of JSON.
Usage: grpc_peer.py client|shutdown|server HOST:PORT
"""
import json
import os
import signal
import sys
import tempfile
from concurrent import futures

import grpc
from grpc_tools import protoc

TIMEOUT_SECONDS = 30


def generate_stubs(name, folder):
    """Generates and imports the stubs of a proto file in this script's directory."""
    here = os.path.dirname(os.path.abspath(__file__))
    module = name.removesuffix(".proto")
    if protoc.main(["protoc", f"-I{here}", f"--python_out={folder}", f"--grpc_python_out={folder}", name]) != 0:
        sys.exit(f"Cannot generate the stubs of {name}.")
    sys.path.insert(0, folder)
    return __import__(f"{module}_pb2"), __import__(f"{module}_pb2_grpc")


with tempfile.TemporaryDirectory(prefix="ordo-text-stubs-") as stubs:
    pb, services = generate_stubs("text.proto", stubs)


def print_json(**results):
    print(json.dumps(results), flush=True)


def status_of(call):
    try:
        call()
        return "OK"
    except grpc.RpcError as error:
        return error.code().name


def interleaved(stub, request, numbers):
    """Asks for each number only when the one before is answered."""
    first_response = futures.Future()
    pending = [first_response]

    def requests():
        for i, number in enumerate(numbers):
            if i > 0:
                pending[-1].result(TIMEOUT_SECONDS)
                pending.append(futures.Future())
            yield request(number)

    for response in stub(requests(), timeout=TIMEOUT_SECONDS):
        pending[-1].set_result(None)
        yield response


def run_client(address):
    channel = grpc.insecure_channel(address)
    reverse, split, isprime = services.ReverseStub(channel), services.SplitStub(channel), services.IsprimeStub(channel)
    split_text = lambda text, delim: split.split(pb.split_input(text=text, delim=delim), timeout=TIMEOUT_SECONDS)
    number = lambda n: pb.isprime_input(num=n)
    endless = isprime.isprime((number(n) for n in iter(int, 1)), timeout=TIMEOUT_SECONDS)
    first = next(endless).text
    endless.cancel()
    print_json(
        reversed=[reverse.reverse(pb.reverse_input(text=text), timeout=TIMEOUT_SECONDS).message for text in ("hello wörld", "a\U0001d11eb", "")],
        parts=[list(split_text(text, " ").text) for text in ("a b  c", "", " ")],
        counts=[split_text(text, " ").n for text in ("a b  c", "", " ")],
        no_delimiter=status_of(lambda: split_text("a b", "")),
        primes=[response.text for response in isprime.isprime(iter(map(number, (2, 10, 5555, 14567, 1, 0, -7, 2147483647))), timeout=TIMEOUT_SECONDS)],
        interleaved=[response.text for response in interleaved(isprime.isprime, number, (2, 9, 11))],
        cancelled=[first, endless.code().name],
        after_cancel=reverse.reverse(pb.reverse_input(text="abc"), timeout=TIMEOUT_SECONDS).message,
    )


def run_shutdown(address):
    """Leaves a stream open until the server ends it."""
    finished = futures.Future()

    def requests():
        yield pb.isprime_input(num=3)
        finished.result(TIMEOUT_SECONDS)

    stream = services.IsprimeStub(grpc.insecure_channel(address)).isprime(requests(), timeout=TIMEOUT_SECONDS)
    print_json(response=next(stream).text)
    print_json(status=status_of(lambda: next(stream)))
    finished.set_result(None)


class Reverse(services.ReverseServicer):
    def reverse(self, request, context):
        return pb.reverse_output(message=request.text[::-1])


class Split(services.SplitServicer):
    def split(self, request, context):
        parts = request.text.split(request.delim)
        return pb.split_output(n=len(parts), text=parts)


class Isprime(services.IsprimeServicer):
    def isprime(self, requests, context):
        for request in requests:
            n = request.num
            prime = n > 1 and all(n % divisor for divisor in range(2, int(n ** 0.5) + 1))
            yield pb.isprime_output(text=f"{n} is prime" if prime else f"{n} is not prime")


def run_server(address):
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=4))
    services.add_ReverseServicer_to_server(Reverse(), server)
    services.add_SplitServicer_to_server(Split(), server)
    services.add_IsprimeServicer_to_server(Isprime(), server)
    server.add_insecure_port(address)
    server.start()
    signal.signal(signal.SIGTERM, lambda *_: server.stop(None))
    print_json(listening=address)
    server.wait_for_termination()


{"client": run_client, "shutdown": run_shutdown, "server": run_server}[sys.argv[1]](*sys.argv[2:])
