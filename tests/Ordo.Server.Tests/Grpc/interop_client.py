"""Calls a member with python3-grpcio: python3 interop_client.py <file descriptor in Base64>….

Each input line is a JSON object with the fields address, method, kind, messages, timeout and compress.
Each output line is a JSON object with the fields code, detail, errorCode and replies.
"""
import base64
import json
import sys

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

pool = descriptor_pool.DescriptorPool()
for encoded in sys.argv[1:]:
    pool.Add(descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(encoded)))
factory = message_factory.MessageFactory(pool)
channels = {}


def call(address, method, kind, messages, timeout, compress):
    service, name = method.split("/")
    method_descriptor = pool.FindServiceByName(service).FindMethodByName(name)
    request_type = factory.GetPrototype(method_descriptor.input_type)
    reply_type = factory.GetPrototype(method_descriptor.output_type)
    channel = channels.setdefault(address, grpc.insecure_channel(address))
    stub = getattr(channel, kind)(f"/{method}", request_type.SerializeToString, reply_type.FromString)
    requests = [json_format.ParseDict(message, request_type()) for message in messages]
    compression = grpc.Compression.Gzip if compress else None
    replies = []
    try:
        if kind == "stream_stream":
            rpc = stub(iter(requests), timeout=timeout, compression=compression)
            replies.extend(rpc)
        else:
            reply, rpc = stub.with_call(requests[0], timeout=timeout, compression=compression)
            replies.append(reply)
    except grpc.RpcError as error:
        rpc = error
    error_code = dict(rpc.trailing_metadata() or ()).get("ordo-error-code", "")
    reply_dicts = [json_format.MessageToDict(message, preserving_proto_field_name=True) for message in replies]
    return {
        "code": rpc.code().value[0],
        "detail": rpc.details() or "",
        "errorCode": error_code, "replies": reply_dicts,
    }


for line in sys.stdin:
    print(json.dumps(call(**json.loads(line))), flush=True)
