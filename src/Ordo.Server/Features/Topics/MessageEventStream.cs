using System.Buffers;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Http;
using Ordo.Server.Json;
using Ordo.Server.Operations;

namespace Ordo.Server.Features;

/// <summary>Sends a subscription as server-sent events (HTML standard, section 9.2).</summary>
/// <remarks>
/// The ID of each event is a cursor, so a browser that reconnects continues after the last message that it received.
/// ASP.NET Core's built-in support is not used, because it cannot send comments or events that have only an ID.
/// </remarks>
internal sealed class MessageEventStream(RestCall call)
{
    /// <summary>A browser sends this header when it reconnects.</summary>
    private const string LastEventIdHeader = "Last-Event-ID";

    /// <summary>
    /// The interval at which an idle stream sends a comment, so that proxies keep the connection open. The HTML
    /// standard recommends this value.
    /// </summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    private readonly WatchTopicRequest _request = call.GetRequest<WatchTopicRequest>();

    public async Task RunAsync()
    {
        var context = call.Context;
        _request.ConfirmStart = true;
        if (context.Request.Headers.TryGetValue(LastEventIdHeader, out var lastEventId))
        {
            _request.Start = ParseEventId(lastEventId.ToString());
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        await using var enumerator = call.Stream(MessageOperations.Watch).GetAsyncEnumerator(ending.Token);
        try
        {
            if (await enumerator.MoveNextAsync() && TryStart(context, enumerator.Current))
            {
                await SendFramesAsync(context, enumerator, ending);
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The client has disconnected, which is the normal end of a stream. There is no one to send an error to.
        }
    }

    /// <summary>Formats the field with an event's ID, which names the topic and the last offset that was read.</summary>
    private static string FormatEventId(ulong topicId, long lastOffset) => $"id: {topicId}-{lastOffset}\n";

    private static TopicStart ParseEventId(string text) =>
        text.Split('-') is [var id, var last]
        && FieldBinder.ParseNumber(id) is > 0 and { } topicId
        && FieldBinder.ParseNumber(last, max: long.MaxValue - 1) is { } lastOffset
            ? new TopicStart { TopicId = (ulong)topicId, Offset = lastOffset + 1 }
            : throw BindingException.InvalidValue(LastEventIdHeader, text, "the ID of an earlier event");

    /// <summary>
    /// Writes one event for each message in <paramref name="frame"/>. Returns false if the frame holds an error. The
    /// caller must then end the stream.
    /// </summary>
    private bool TryWriteEvents(IBufferWriter<byte> output, OperationResult<MessagePage> frame)
    {
        if (frame.IsError)
        {
            if (frame.Error.Resume is { } resumePoint)
            {
                // The requested position is not available, so send a valid cursor as the event ID. A browser continues
                // from that cursor when it reconnects.
                var id = FormatEventId(resumePoint.TopicId, resumePoint.NextOffset - 1);
                WriteEvent(output, $"event: {frame.Error.Definition.WireCode}\n{id}", frame.Error.ToProblem());
            }

            return false;
        }

        foreach (var message in frame.Value.Messages)
        {
            WriteEvent(output, FormatEventId(message.TopicId, message.Offset), message);
        }

        return true;
    }

    private void WriteEvent(IBufferWriter<byte> output, string fields, IMessage data)
    {
        Encoding.ASCII.GetBytes($"{fields}data: ", output);
        ApiJsonWriter.Write(output, data, RequestBinder.GetInt64Form(call.Context.Request));
        output.Write("\n\n"u8);
    }

    /// <summary>Starts the response. Returns false if no events follow.</summary>
    private bool TryStart(HttpContext context, OperationResult<MessagePage> first)
    {
        if (first.Error is { Resume: null } error)
        {
            context.Response.WriteProblem(error);
            return false;
        }

        EventStream.WriteHeaders(context.Response);
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return false;
        }

        // Send the starting cursor as the ID of an event without data. A browser sends that ID back when it reconnects.
        // The server can then detect a recreated topic, even if the browser has received no message.
        if (first.Value is { Messages.Count: 0, TopicId: not 0 } frame && _request.Start is not { HasTopicId: true })
        {
            Encoding.ASCII.GetBytes(
                $"{FormatEventId(frame.TopicId, frame.NextOffset - 1)}\n",
                context.Response.BodyWriter
            );
        }

        return true;
    }

    /// <summary>
    /// Sends the subscription's messages until it ends. Sends keep-alive comments while no messages arrive.
    /// </summary>
    private async Task SendFramesAsync(
        HttpContext context,
        IAsyncEnumerator<OperationResult<MessagePage>> enumerator,
        CancellationTokenSource ending
    )
    {
        var output = context.Response.BodyWriter;
        while (
            TryWriteEvents(output, enumerator.Current)
            && await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, call.Clock)
        )
        {
            var next = enumerator.MoveNextAsync().AsTask();
            while (!await CompletesBeforeKeepAliveAsync(next))
            {
                output.Write(":\n\n"u8);
                if (!await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, call.Clock))
                {
                    // An enumerator cannot be disposed while MoveNextAsync is pending, so cancel that call and await
                    // it.
                    await ending.CancelAsync();
                    await next;
                    return;
                }
            }

            if (!await next)
            {
                return;
            }
        }
    }

    private async Task<bool> CompletesBeforeKeepAliveAsync(Task next)
    {
        await next.WaitAsync(KeepAliveInterval, call.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return next.IsCompleted;
    }
}
