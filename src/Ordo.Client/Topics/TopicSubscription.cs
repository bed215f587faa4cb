using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>One reader's stream of messages. If it breaks, a new stream continues after the last message.</summary>
internal sealed class TopicSubscription(OrdoClient client, string topic, TopicCursor from, bool waitForTopic)
    : IDisposable
{
    private TopicCursor _nextMessageCursor = from;
    private MemberConnection? _connection;
    private AsyncServerStreamingCall<MessageFrame>? _subscribeCall;

    /// <summary>Waits for the next messages.</summary>
    public async Task<MessageFrame> ReadFrameAsync(CancellationToken cancellationToken)
    {
        var retryCount = 0;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_subscribeCall is null && !await TryConnectAndSubscribeAsync(cancellationToken).ConfigureAwait(false))
            {
                continue;
            }

            try
            {
                if (await _subscribeCall!.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
                {
                    var frame = _subscribeCall.ResponseStream.Current;
                    _nextMessageCursor = new TopicCursor(frame.Messages[^1].Offset + 1, frame.TopicId);
                    client.ConnectionManager.ReportCallSuccess(_connection!);
                    return frame;
                }

                client.ConnectionManager.ReportFailureAndDisconnect(_connection!, "The member ended a subscription.");
            }
            catch (RpcException failure)
            {
                cancellationToken.ThrowIfCancellationRequested();
                ThrowIfFatalOrReportFailure(new MemberCallException(failure), failure.Trailers);
            }
            catch (ObjectDisposedException)
            {
                // Another call has closed the shared connection, so subscribe again below. If the whole client was
                // disposed, that attempt throws and ends the read.
            }

            Dispose();
            await client.UnaryInvoker.DelayBeforeRetryAsync(retryCount++, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _subscribeCall?.Dispose();
        _subscribeCall = null;
    }

    /// <summary>
    /// Opens a subscription stream. During a temporary outage, this method returns false instead of throwing, so that
    /// the read keeps retrying.
    /// </summary>
    private async Task<bool> TryConnectAndSubscribeAsync(CancellationToken cancellationToken)
    {
        try
        {
            _connection = await client
                .UnaryInvoker.GetStreamingConnectionAsync(client.UnaryInvoker.DeadlineForNewCall, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OrdoUnavailableException)
        {
            if (client.ConnectionManager.PermanentError is not null)
            {
                throw;
            }

            return false;
        }

        try
        {
            _subscribeCall = _connection?.Channel.TopicsClient.Subscribe(
                new SubscribeRequest
                {
                    Topic = topic,
                    Next = _nextMessageCursor.Offset,
                    TopicId = _nextMessageCursor.TopicId,
                    WaitForTopic = waitForTopic,
                },
                cancellationToken: cancellationToken
            );
            return _subscribeCall is not null;
        }
        catch (ObjectDisposedException)
        {
            return false; // Another call has just closed the connection. The caller retries with a new one.
        }
    }

    private void ThrowIfFatalOrReportFailure(MemberCallException failure, Metadata trailers)
    {
        if (failure.ReasonCode == ErrorTable.Get(OrdoErrorCode.OffsetOutOfRange).WireCode)
        {
            throw ErrorTable.CreateException(OrdoErrorCode.OffsetOutOfRange, failure.Message, trailers);
        }

        if (ProtocolMapper.ToRejectedExceptionOrNull(failure) is { } rejection)
        {
            throw rejection;
        }

        client.UnaryInvoker.ReportCallFailure(_connection!, failure, isCallerDeadline: false);
    }
}
