using Grpc.Core;

namespace Ordo.Workers.Grpc;

/// <summary>A stream of requests with an answer for each, in order.</summary>
internal static class DuplexStreamHandler
{
    /// <summary>So many answers travel together at most: whoever reads nothing is held back by the flush.</summary>
    private const int MaxResponsesPerFlush = 1024;

    private static readonly WriteOptions BufferedWriteOptions = new(WriteFlags.BufferHint);

    /// <summary>
    /// Answers until the client has sent its last request; answers travel together while further requests wait.
    /// </summary>
    /// <param name="createResponse">Makes an answer; it may be the same object each time.</param>
    /// <param name="clientDisconnected">Is cancelled when the client is gone.</param>
    /// <param name="stopping">Ends the stream as UNAVAILABLE although the client may send more.</param>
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
            throw new RpcException(new Status(StatusCode.Unavailable, "the server is shutting down"));
        }
        catch (Exception exception) when (exception is IOException || clientDisconnected.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the client is gone"));
        }
    }
}
