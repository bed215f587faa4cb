using System.Runtime.CompilerServices;
using Grpc.Core;
using Ordo.Client.Requests;

namespace Ordo.Client.Connections;

/// <summary>
/// Reads a finite gRPC response stream that contains a consistent snapshot, such as a backup or the entries of a
/// register.
/// </summary>
/// <remarks>
/// The client fails over to another member only before the first message has arrived. A later failure ends the read,
/// because another member would send a different snapshot. The client waits up to <c>StallTimeout</c> for the first
/// message from each member, and up to <c>CallTimeout</c> for each later message.
/// </remarks>
internal sealed class ServerStreamInvoker(
    UnaryCallInvoker invoker,
    MemberConnectionManager connections,
    ClientSettings settings
)
{
    public async IAsyncEnumerable<TReply> ReadAsync<TReply>(
        Func<MemberChannel, CallOptions, AsyncServerStreamingCall<TReply>> method,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var call = await StartAsync(method, cancellationToken).ConfigureAwait(false);
        do
        {
            yield return call.ResponseStream.Current;
        } while (await ContinueAsync(call, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Returns a call whose first message has arrived.</summary>
    private async Task<AsyncServerStreamingCall<TReply>> StartAsync<TReply>(
        Func<MemberChannel, CallOptions, AsyncServerStreamingCall<TReply>> method,
        CancellationToken cancellationToken
    )
    {
        var deadline = invoker.DeadlineForNewCall;
        var retryCount = 0;
        while (true)
        {
            var connection = await invoker
                .GetStreamingConnectionAsync(deadline, cancellationToken)
                .ConfigureAwait(false);
            if (connection is null)
            {
                continue;
            }

            var remaining = invoker.GetRemainingTime(deadline);
            var attemptTimeout = remaining < settings.StallTimeout ? remaining : settings.StallTimeout;
            AsyncServerStreamingCall<TReply>? call = null;
            var hasStarted = false;
            try
            {
                call = method(connection.Channel, new CallOptions(cancellationToken: cancellationToken));
                hasStarted = await MoveNextAsync(call, attemptTimeout, cancellationToken).ConfigureAwait(false);
                if (hasStarted)
                {
                    connections.ReportCallSuccess(connection);
                    return call;
                }

                connections.ReportFailureAndDisconnect(
                    connection,
                    "The member ended the response stream without sending a response."
                );
            }
            catch (MemberCallException failure)
            {
                ThrowIfRejected(failure);
                invoker.ReportCallFailure(connection, failure, isCallerDeadline: attemptTimeout == remaining);
                await invoker
                    .DelayBeforeRetryAsync(failure, retryCount++, deadline, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (ObjectDisposedException)
            {
                // Another call has just closed the shared connection. The next iteration opens a new connection.
            }
            finally
            {
                if (!hasStarted)
                {
                    call?.Dispose();
                }
            }
        }
    }

    private async Task<bool> ContinueAsync<TReply>(
        AsyncServerStreamingCall<TReply> call,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await MoveNextAsync(call, settings.CallTimeout, cancellationToken).ConfigureAwait(false);
        }
        catch (MemberCallException failure)
        {
            ThrowIfRejected(failure);
            throw new OrdoUnavailableException($"The response was interrupted. {failure.Message}", failure);
        }
    }

    private async Task<bool> MoveNextAsync<TReply>(
        AsyncServerStreamingCall<TReply> call,
        TimeSpan maxWait,
        CancellationToken cancellationToken
    )
    {
        using var timeout = new CancellationTokenSource(maxWait, settings.Clock);
        try
        {
            return await call.ResponseStream.MoveNext(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (timeout.IsCancellationRequested)
            {
                var message = $"The stream timed out. The member sent nothing for {maxWait.TotalSeconds:0.###} s.";
                throw new MemberCallException(StatusCode.DeadlineExceeded, message, failure);
            }

            throw failure is RpcException status
                ? new MemberCallException(status)
                : new MemberCallException(StatusCode.Unavailable, "The connection was closed.", failure);
        }
    }

    private static void ThrowIfRejected(MemberCallException failure)
    {
        if (ProtocolMapper.ToRejectedExceptionOrNull(failure) is { } rejection)
        {
            throw rejection;
        }
    }
}
