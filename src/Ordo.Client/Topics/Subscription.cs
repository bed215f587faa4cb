using System.Globalization;
using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// One reader's stream of messages: when it breaks, another one goes on at another member, behind the last message.
/// </summary>
internal sealed class Subscription(OrdoClient client, string topic, TopicPlace from, bool waitsForTopic) : IDisposable
{
    private const string HistoryGone = "history-gone";

    private TopicPlace _next = from;
    private MemberLink? _link;
    private AsyncServerStreamingCall<MessageFrame>? _call;

    /// <summary>The next messages, as soon as there are some.</summary>
    public async Task<MessageFrame> NextAsync(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_call is null && !await OpenAsync(cancellation).ConfigureAwait(false))
            {
                continue;
            }

            try
            {
                if (await _call!.ResponseStream.MoveNext(CancellationToken.None).ConfigureAwait(false))
                {
                    var frame = _call.ResponseStream.Current;
                    _next = new TopicPlace(frame.Messages[^1].Offset + 1, frame.TopicId);
                    client.Links.Answered(_link!);
                    return frame;
                }

                client.Links.Failed(_link!, "it ended a stream of messages.");
            }
            catch (RpcException failure)
            {
                cancellation.ThrowIfCancellationRequested();
                Judge(new CallException(failure), failure.Trailers);
            }
            catch (ObjectDisposedException)
            {
                // Somebody else found the member broken, or the client is closed.
            }

            Dispose();
            await client.Calls.PauseAsync(client.Calls.Deadline, cancellation).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _call?.Dispose();
        _call = null;
    }

    /// <summary>Opens a stream. No outage ends the reading, once it has begun.</summary>
    private async Task<bool> OpenAsync(CancellationToken cancellation)
    {
        try
        {
            _link = await client.Calls.ConnectAsync(client.Calls.Deadline, cancellation).ConfigureAwait(false);
        }
        catch (OrdoNotDoneException failure) when (failure is not OrdoRefusedException)
        {
            return false;
        }

        try
        {
            _call = _link?.Channel.Topics.Subscribe(
                new SubscribeRequest
                {
                    Topic = topic,
                    Next = _next.Next,
                    TopicId = _next.Topic,
                    WaitForTopic = waitsForTopic,
                },
                cancellationToken: cancellation
            );
            return _call is not null;
        }
        catch (ObjectDisposedException)
        {
            return false; // The connection was closed a moment ago.
        }
    }

    private void Judge(CallException failure, Metadata trailers)
    {
        if (failure.Reason == HistoryGone)
        {
            var next = long.Parse(trailers.GetValue("ordo-next") ?? "0", CultureInfo.InvariantCulture);
            var id = ulong.Parse(trailers.GetValue("ordo-topic") ?? "0", CultureInfo.InvariantCulture);
            throw new OrdoHistoryGoneException(
                long.Parse(trailers.GetValue("ordo-checkpoint") ?? "0", CultureInfo.InvariantCulture),
                new TopicPlace(next, id),
                failure.Message,
                failure
            );
        }

        if (Answers.RefusalOf(failure) is { } refused)
        {
            throw refused;
        }

        client.Calls.NoteFailure(_link!, failure, isOwnLimit: false);
    }
}
