using Google.Protobuf;
using Grpc.Core;

namespace Ordo.Server.Grpc;

/// <summary>Binds methods so that a message that is none ends its call as INVALID_ARGUMENT: nothing was done.</summary>
/// <remarks>The library reads messages before any code of a service, and calls what goes wrong there UNKNOWN.</remarks>
internal sealed class ParseErrorMappingServiceBinder(ServiceBinderBase binder) : ServiceBinderBase
{
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        UnaryServerMethod<TRequest, TResponse>? handler
    ) => binder.AddMethod(WithParseErrorMapping(method), handler);

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        DuplexStreamingServerMethod<TRequest, TResponse>? handler
    ) => binder.AddMethod(WithParseErrorMapping(method), handler);

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        ServerStreamingServerMethod<TRequest, TResponse>? handler
    ) => binder.AddMethod(WithParseErrorMapping(method), handler);

    private static Method<TRequest, TResponse> WithParseErrorMapping<TRequest, TResponse>(
        Method<TRequest, TResponse> method
    )
        where TRequest : class
        where TResponse : class =>
        new(
            method.Type,
            method.ServiceName,
            method.Name,
            WithParseErrorMapping(method.RequestMarshaller),
            method.ResponseMarshaller
        );

    private static Marshaller<T> WithParseErrorMapping<T>(Marshaller<T> marshaller) =>
        new(marshaller.ContextualSerializer, context =>
        {
            try
            {
                return marshaller.ContextualDeserializer(context);
            }
            catch (InvalidProtocolBufferException)
            {
                throw GrpcError
                    .InvalidArgument("The message is not the one that the .proto has for this method.")
                    .ToException();
            }
        });
}
