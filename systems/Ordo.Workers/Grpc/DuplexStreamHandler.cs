using Grpc.Core;

namespace Ordo.Workers.Grpc;

/// <summary>Serves a bidirectional stream that has one response for each request, in order.</summary>
internal static class DuplexStreamHandler
{
    /// <summary>
    /// The maximum number of responses to buffer before flushing. A flush waits for a slow client, so unread responses
    /// cannot fill the server's memory.
    /// </summary>
    private const int MaxResponsesPerFlush = 1024;

    private static readonly WriteOptions BufferedWriteOptions = new(WriteFlags.BufferHint);

    /// <summary>Responds until the request stream ends. Responses are batched while more requests are ready.</summary>
    /// <param name="createResponse">
    /// Creates the response to a request. It may return the same object on every call.
    /// </param>
    /// <param name="clientDisconnected">Canceled when the client disconnects.</param>
    /// <param name="stopping">
    /// Canceled when the server shuts down. The stream then ends with the status UNAVAILABLE.
    /// </param>
    public static async Task RunAsync<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests,
        IServerStreamWriter<TResponse> responses,
        Func<TRequest, TResponse> createResponse,
        CancellationToken clientDisconnected,
        CancellationToken stopping
    )
    {
        try
        {
            var next = requests.MoveNext(stopping);
            for (var count = 1; await next; count++)
            {
                var response = createResponse(requests.Current);
                next = requests.MoveNext(stopping);
                responses.WriteOptions =
                    next.IsCompleted && count % MaxResponsesPerFlush != 0 ? BufferedWriteOptions : null;
                await responses.WriteAsync(response, CancellationToken.None);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The server is shutting down."));
        }
        catch (Exception exception) when (exception is IOException || clientDisconnected.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "The client has disconnected."));
        }
    }
}
