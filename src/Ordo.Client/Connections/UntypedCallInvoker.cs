using System.Collections.Concurrent;
using Grpc.Core;

namespace Ordo.Client.Connections;

/// <summary>Adds headers to every call, and passes its messages to gRPC as plain objects.</summary>
/// <remarks>
/// A native executable builds gRPC's generic types at run time, once for each pair of request and response. That takes
/// several milliseconds for each rpc, which a short command notices. With this class, all rpcs share one pair.
/// </remarks>
internal sealed class UntypedCallInvoker(CallInvoker inner, Func<Metadata, Metadata> addHeaders) : CallInvoker
{
    private static readonly ConcurrentDictionary<IMethod, Method<object, object>> Methods = new();

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var call = inner.AsyncUnaryCall(ToUntyped(method), host, AddHeaders(options), request);
        return new(
            CastAsync<TResponse>(call.ResponseAsync),
            static state => ((AsyncUnaryCall<object>)state).ResponseHeadersAsync,
            static state => ((AsyncUnaryCall<object>)state).GetStatus(),
            static state => ((AsyncUnaryCall<object>)state).GetTrailers(),
            static state => ((AsyncUnaryCall<object>)state).Dispose(),
            call
        );
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    )
    {
        var call = inner.AsyncServerStreamingCall(ToUntyped(method), host, AddHeaders(options), request);
        return new(
            new CastingReader<TResponse>(call.ResponseStream),
            static state => ((AsyncServerStreamingCall<object>)state).ResponseHeadersAsync,
            static state => ((AsyncServerStreamingCall<object>)state).GetStatus(),
            static state => ((AsyncServerStreamingCall<object>)state).GetTrailers(),
            static state => ((AsyncServerStreamingCall<object>)state).Dispose(),
            call
        );
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    )
    {
        var call = inner.AsyncDuplexStreamingCall(ToUntyped(method), host, AddHeaders(options));
        return new(
            call.RequestStream,
            new CastingReader<TResponse>(call.ResponseStream),
            static state => ((AsyncDuplexStreamingCall<object, object>)state).ResponseHeadersAsync,
            static state => ((AsyncDuplexStreamingCall<object, object>)state).GetStatus(),
            static state => ((AsyncDuplexStreamingCall<object, object>)state).GetTrailers(),
            static state => ((AsyncDuplexStreamingCall<object, object>)state).Dispose(),
            call
        );
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    ) => throw new NotSupportedException("No rpc of Ordo streams only its requests.");

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => throw new NotSupportedException("The client makes no blocking calls.");

    private static Method<object, object> ToUntyped<TRequest, TResponse>(Method<TRequest, TResponse> method)
        where TRequest : class
        where TResponse : class =>
        // The channel caches what it knows about an rpc by the instance of its method.
        Methods.TryGetValue(method, out var untyped)
            ? untyped
            : Methods.GetOrAdd(
                method,
                new Method<object, object>(
                    method.Type,
                    method.ServiceName,
                    method.Name,
                    ToUntyped(method.RequestMarshaller),
                    ToUntyped(method.ResponseMarshaller)
                )
            );

    private static Marshaller<object> ToUntyped<T>(Marshaller<T> marshaller)
        where T : class =>
        new(
            (message, context) => marshaller.ContextualSerializer((T)message, context),
            marshaller.ContextualDeserializer
        );

    private static async Task<T> CastAsync<T>(Task<object> response) => (T)await response.ConfigureAwait(false);

    private CallOptions AddHeaders(CallOptions options) => options.WithHeaders(addHeaders(options.Headers ?? []));

    private sealed class CastingReader<T>(IAsyncStreamReader<object> reader) : IAsyncStreamReader<T>
    {
        public T Current => (T)reader.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => reader.MoveNext(cancellationToken);
    }
}
