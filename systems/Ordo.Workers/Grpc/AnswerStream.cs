using Grpc.Core;

namespace Ordo.Workers.Grpc;

/// <summary>A stream of requests with an answer for each, in order.</summary>
internal static class AnswerStream
{
    /// <summary>So many answers travel together at most: whoever reads nothing is held back by the flush.</summary>
    private const int MostTogether = 1024;

    private static readonly WriteOptions WithTheNext = new(WriteFlags.BufferHint);

    /// <summary>
    /// Answers until the client has sent its last request; answers travel together while further requests wait.
    /// </summary>
    /// <param name="answer">Makes an answer; it may be the same object each time.</param>
    /// <param name="client">Is cancelled when the client is gone.</param>
    /// <param name="stopping">Ends the stream as UNAVAILABLE although the client may send more.</param>
    public static async Task RunAsync<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests,
        IServerStreamWriter<TResponse> answers,
        Func<TRequest, TResponse> answer,
        CancellationToken client,
        CancellationToken stopping
    )
    {
        try
        {
            var next = requests.MoveNext(stopping);
            for (var count = 1; await next; count++)
            {
                var known = answer(requests.Current);
                next = requests.MoveNext(stopping);
                answers.WriteOptions = next.IsCompleted && count % MostTogether != 0 ? WithTheNext : null;
                await answers.WriteAsync(known, CancellationToken.None);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the server is shutting down"));
        }
        catch (Exception gone) when (gone is IOException || client.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the client is gone"));
        }
    }
}
