using System.Runtime.CompilerServices;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Follows a topic page by page, and waits for new messages at its end.</summary>
/// <remarks>It does not read ahead, so a slow client holds one page. An idle client holds none.</remarks>
internal sealed class Subscription(WatchTopicRequest request, OperationCall call)
{
    private readonly MessageRead _read = MessageRead.From(request);

    public async IAsyncEnumerable<OperationResult<MessagePage>> RunAsync(
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var frame = await StartAsync();
        if (frame.Value is { Messages.Count: 0 } start)
        {
            var cursor = new TopicCursor(start.TopicId, start.NextOffset);
            if (request.ConfirmStart)
            {
                yield return start;
            }
            else if (_read.Start is StateMachine.TopicStart.At { Cursor.NextOffset: 0 })
            {
                // The client expects no particular offset, so use 0, which means "the oldest available message". A
                // fixed offset would fail the stream if retention deleted that message before the next read.
                cursor = cursor with { NextOffset = 0 };
            }

            frame = await WaitForFrameAsync(cursor, _read.Limit, cancellation);
        }

        while (!frame.IsError)
        {
            if (!call.TryHoldReply(frame.Value))
            {
                cancellation.ThrowIfCancellationRequested();
                frame = await ReadAgainWhenMemoryIsFreeAsync(frame.Value, cancellation);
                continue;
            }

            var next = new TopicCursor(frame.Value.TopicId, frame.Value.NextOffset);
            yield return frame;
            ReleaseSentFrame(frame.Value);
            frame = await WaitForFrameAsync(next, _read.Limit, cancellation);
        }

        yield return frame;
    }

    private static TopicCursor GetStart(MessagePage frame) => new(frame.TopicId, frame.Messages[0].Offset);

    /// <summary>Returns the first page, or a frame with only the starting position if there is none yet.</summary>
    private async Task<OperationResult<MessagePage>> StartAsync()
    {
        var start = await _read.StartAsync(call);
        if (start.IsError)
        {
            return start.Error;
        }

        var (cursor, page) = start.Value;
        if (page is { Kind: TopicPageKind.TopicNotFound } && !request.MustExist && cursor.IsAtStartWithoutTopicId)
        {
            page = null;
        }

        return page is null
            ? MessageOperations.ToEmptyFrame(cursor)
            : MessageOperations.ToFrame(page, _read.Topic, call.Caller);
    }

    private async Task<OperationResult<MessagePage>> ReadAgainWhenMemoryIsFreeAsync(
        MessagePage frame,
        CancellationToken cancellation
    )
    {
        var start = GetStart(frame);
        var count = frame.Messages.Count;
        var bytes = call.GetReplyBytes(frame);
        frame.Messages.Clear();
        await call.Memory!.ReserveReplyAsync(bytes, call.Clock, cancellation);
        return await WaitForFrameAsync(start, count, cancellation);
    }

    /// <summary>Empties a frame, because the front end's enumerators refer to it until the next one.</summary>
    private void ReleaseSentFrame(MessagePage frame)
    {
        // An in-process client has received this very object, and may still be using it.
        if (call.Memory is { } memory)
        {
            frame.Messages.Clear();
            memory.ReleaseReply();
        }
    }

    private Task<OperationResult<MessagePage>> WaitForFrameAsync(
        TopicCursor cursor,
        int limit,
        CancellationToken cancellation
    ) => (_read with { Limit = limit }).WaitForFrameAsync(cursor, call, !request.MustExist, cancellation);
}
