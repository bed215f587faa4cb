using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Ordo.Server.Features;
using Ordo.Server.Operations;

namespace Ordo.Server.Grpc;

/// <summary>Creates a gRPC method for each operation in the catalog. The operation becomes endpoint metadata.</summary>
internal sealed class OperationMethodProvider : IServiceMethodProvider<OperationService>
{
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<OperationService> context)
    {
        var binder = new Binder(context);
        foreach (var operation in OperationCatalog.All)
        {
            operation.Accept(binder);
        }
    }

    private static Method<TRequest, TReply> CreateMethod<TRequest, TReply>(MethodType type, MethodDescriptor rpc) =>
        new(
            type,
            rpc.Service.FullName,
            rpc.Name,
            CreateMarshaller<TRequest>(rpc.InputType),
            CreateMarshaller<TReply>(rpc.OutputType)
        );

    private static Marshaller<T> CreateMarshaller<T>(MessageDescriptor type)
    {
        var parser = type.Parser.WithDiscardUnknownFields(true);
        return new(
            (message, context) => Serialize((IMessage)message!, context),
            context => (T)Parse(type, parser, context)
        );
    }

    private static void Serialize(IMessage message, SerializationContext context)
    {
        context.SetPayloadLength(message.CalculateSize());
        message.WriteTo(context.GetBufferWriter());
        context.Complete();
    }

    private static IMessage Parse(MessageDescriptor type, MessageParser parser, DeserializationContext context)
    {
        try
        {
            return parser.ParseFrom(context.PayloadAsReadOnlySequence());
        }
        catch (InvalidProtocolBufferException)
        {
            // Report an invalid request. By default, the gRPC library reports UNKNOWN, and the client could not tell
            // that the request was never executed.
            throw OperationError.Invalid($"The message is not a valid {type.FullName}.").ToRpcException();
        }
    }

    private sealed class Binder(ServiceMethodProviderContext<OperationService> methods) : IOperationVisitor
    {
        public void Visit<TRequest, TReply>(UnaryOperation<TRequest, TReply> operation)
            where TRequest : class
            where TReply : class =>
            methods.AddUnaryMethod(
                CreateMethod<TRequest, TReply>(MethodType.Unary, operation.Rpc),
                [operation],
                (service, request, context) => service.CallAsync(operation, request, context)
            );

        public void Visit<TRequest, TReply>(ServerStreamOperation<TRequest, TReply> operation)
            where TRequest : class
            where TReply : class =>
            methods.AddServerStreamingMethod(
                CreateMethod<TRequest, TReply>(MethodType.ServerStreaming, operation.Rpc),
                [operation],
                (service, request, replies, context) => service.CallAsync(operation, request, replies, context)
            );

        public void Visit<TRequest, TReply>(DuplexOperation<TRequest, TReply> operation)
            where TRequest : class
            where TReply : class =>
            methods.AddDuplexStreamingMethod(
                CreateMethod<TRequest, TReply>(MethodType.DuplexStreaming, operation.Rpc),
                [operation],
                (service, requests, replies, context) => service.CallAsync(operation, requests, replies, context)
            );
    }
}
