using System.Runtime.CompilerServices;
using Grpc.Core;

namespace Ordo.Client.Connections;

/// <summary>Reads gRPC response streams. Until its first message, a stream is retried like a unary call.</summary>
internal sealed class ServerStreamInvoker(
    ReadInvoker invoker,
    MemberConnectionManager connections,
    ClientSettings settings
)
{
    /// <summary>Reads a consistent snapshot, such as a backup or the entries of a register.</summary>
    /// <remarks>
    /// A failure after the first message ends the read, because another member would send a different snapshot.
    /// </remarks>
    public IAsyncEnumerable<TReply> ReadAsync<TReply>(
        Func<MemberChannel, AsyncServerStreamingCall<TReply>> open,
        CancellationToken cancellationToken
    ) => ReadStreamAsync(open, isWatch: false, cancellationToken);

    /// <summary>Reads an endless stream, and opens it again whenever it breaks.</summary>
    /// <param name="open">Opens a stream that continues after the last message that the caller has received.</param>
    public async IAsyncEnumerable<TReply> FollowAsync<TReply>(
        Func<MemberChannel, AsyncServerStreamingCall<TReply>> open,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var retryCount = 0;
        while (true)
        {
            var replies = ReadStreamAsync(open, isWatch: true, cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using (replies.ConfigureAwait(false))
            {
                while (await TryMoveNextAsync(replies).ConfigureAwait(false))
                {
                    retryCount = 0;
                    yield return replies.Current;
                }
            }

            invoker.ThrowIfClosed();
            await invoker.DelayBeforeRetryAsync(retryCount++, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<OpenStream<TReply>> WaitForFirstMessageAsync<TReply>(
        MemberChannel channel,
        AsyncServerStreamingCall<TReply> call,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false)
                ? new OpenStream<TReply>(channel, call)
                : throw new RpcException(new Status(StatusCode.Unavailable, "The member sent an empty response."));
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    private async ValueTask<bool> TryMoveNextAsync<TReply>(IAsyncEnumerator<TReply> replies)
    {
        try
        {
            return await replies.MoveNextAsync().ConfigureAwait(false);
        }
        catch (OrdoUnavailableException) when (connections.PermanentError is null)
        {
            return false;
        }
    }

    private async IAsyncEnumerable<TReply> ReadStreamAsync<TReply>(
        Func<MemberChannel, AsyncServerStreamingCall<TReply>> open,
        bool isWatch,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        invoker.ThrowIfClosed();
        var firstMessageTimeout = isWatch ? Timeout.InfiniteTimeSpan : settings.StallTimeout;
        var laterMessageTimeout = isWatch ? Timeout.InfiniteTimeSpan : settings.CallTimeout;
        using var stream = await invoker
            .RetryAsync(
                (member, token) => WaitForFirstMessageAsync(member, open(member), token),
                new ReadPolicy(invoker.DeadlineForNewCall, firstMessageTimeout) { IsWatch = isWatch, IsStream = true },
                cancellationToken
            )
            .ConfigureAwait(false);
        var (channel, call) = stream;
        using var abortOnCancellation = cancellationToken.Register(call.Dispose);
        CallAttempt<bool> moveNext = (_, token) => call.ResponseStream.MoveNext(token);
        var hasMessage = true;
        while (hasMessage)
        {
            yield return call.ResponseStream.Current;
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                hasMessage = await channel
                    .RunAsync(
                        moveNext,
                        laterMessageTimeout,
                        isWatch ? WaitKind.Watch : WaitKind.Pinned,
                        cancellationToken
                    )
                    .ConfigureAwait(false);
            }
            catch (MemberCallException failure)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var rejection = settings.MayNeedNewToken(failure.ErrorCode) ? null : failure.ToRejectionOrNull();
                throw rejection
                    ?? connections.PermanentError
                    ?? new OrdoUnavailableException($"The response was interrupted. {failure.Message}", failure);
            }
        }
    }

    private sealed record OpenStream<TReply>(MemberChannel Channel, AsyncServerStreamingCall<TReply> Call) : IDisposable
    {
        public void Dispose()
        {
            Call.Dispose();
            Channel.EndLongCall();
        }
    }
}
