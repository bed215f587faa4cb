using System.Buffers;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Access;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// Sends the messages of a topic as they come, as server-sent events (the HTML standard, section 9.2).
/// </summary>
/// <remarks>
/// An event's id names the topic too: who comes back with it to another topic of the same name is told so.
/// </remarks>
internal sealed class MessageSseStreamer(HttpFrontEnd frontEnd, TimeProvider time, CancellationToken stopping)
{
    public const string ContentType = "text/event-stream";

    private const int ReconnectDelayMs = 1000; // About the time of an election.

    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15); // What the standard advises for the sake of boxes on the way.

    /// <summary>Whether this is a request for an event stream, on an endpoint that has one.</summary>
    public static bool IsEventStreamRequest(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<MessageSseStreamer>() is not null
        && context.Request.Headers.Accept.ToString().Contains(ContentType, StringComparison.OrdinalIgnoreCase);

    /// <summary>Answers a request for an event stream that failed temporarily with an empty stream.</summary>
    /// <remarks>
    /// A browser reconnects after a stream ends, but gives up for good after any status other than 200. The stream has
    /// no blank line, because that would end an event, and some clients would then forget their last event ID.
    /// </remarks>
    /// <returns>False if the problem is permanent or the request is not for an event stream.</returns>
    public static bool TryWriteReconnectResponse(HttpResponse response, in HttpProblem problem)
    {
        var isTemporary = problem.StatusCode is StatusCodes.Status429TooManyRequests or >= 500;
        if (!isTemporary || !IsEventStreamRequest(response.HttpContext))
        {
            return false;
        }

        WriteHeaders(response);
        Encoding.UTF8.GetBytes(
            $"retry: {ReconnectDelayMs}\n: {problem.Detail.ReplaceLineEndings(" ")}\n",
            response.BodyWriter
        );
        return true;
    }

    /// <summary>
    /// Goes on until the reader or the member leaves, the topic is removed, or messages are gone before they were read.
    /// </summary>
    /// <param name="sendsCursor">
    /// Whether to send the cursor as an event ID without data first. A browser that reconnects before the first
    /// message then still identifies the topic.
    /// </param>
    public async Task SendAsync(HttpContext context, string topic, TopicCursor from, bool sendsCursor = false)
    {
        WriteHeaders(context.Response);
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return;
        }

        if (sendsCursor)
        {
            Encoding.ASCII.GetBytes($"id: {TopicCursorFormat.Format(from)}\n\n", context.Response.BodyWriter);
        }

        var reader = new TopicReader(frontEnd.MemberHost, topic, from, frontEnd.RequestTimeout, hasRead: true)
        {
            WaitsForTopicCreation = true,
        };
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        try
        {
            await SendAsync(context, reader, linkedSource.Token);
        }
        catch (OperationCanceledException)
        {
            // The reader or the member left: both know how to go on.
        }
        finally
        {
            await linkedSource.CancelAsync(); // Nobody waits for the next message any more.
        }
    }

    private static void WriteHeaders(HttpResponse response)
    {
        response.ContentType = ContentType;
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no"; // Without this header, nginx buffers the events.
    }

    private async Task SendAsync(HttpContext context, TopicReader reader, CancellationToken cancellation)
    {
        var next = reader.WaitForNextPageAsync(cancellation);
        while (await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, time))
        {
            if (!await CompletesBeforeKeepAliveAsync(next))
            {
                context.Response.BodyWriter.Write(":\n\n"u8);
                continue;
            }

            if (
                (await next).Value is not { } page
                || Caller.FromHttpContext(context).CheckPermission(Permission.Read, reader.TopicName) is not null
            )
            {
                return;
            }

            using (
                await RequestMemoryLimiter.WaitAndReserveAsync(context, MessageJson.EstimateBytes(page), cancellation)
            )
            {
                if (
                    !WritePageEvents(context.Response.BodyWriter, page)
                    || !await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, time)
                )
                {
                    return;
                }
            }

            next = reader.WaitForNextPageAsync(cancellation);
        }
    }

    private async Task<bool> CompletesBeforeKeepAliveAsync(Task next)
    {
        try
        {
            await next.WaitAsync(KeepAliveInterval, time);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Writes the events of a page; false when it is the last one.</summary>
    private static bool WritePageEvents(IBufferWriter<byte> output, TopicPage page)
    {
        using var json = new Utf8JsonWriter(output, JsonResponse.WriterOptions);
        foreach (var message in page.Messages)
        {
            WriteEventStart(output, "", new TopicCursor(page.TopicId, message.Offset + 1));
            MessageJson.Write(json, page.TopicId, message);
            WriteEventEnd(output, json);
        }

        if (page.Kind == TopicPageKind.OffsetOutOfRange)
        {
            // A client that reconnects with this event's ID continues with the messages that are available.
            WriteEventStart(output, "event: offset-out-of-range\n", page.NextCursor);
            json.WriteStartObject();
            OffsetOutOfRangeProblem.WriteProperties(json, page);
            json.WriteEndObject();
            WriteEventEnd(output, json);
        }

        return page.Kind == TopicPageKind.Messages;
    }

    private static void WriteEventStart(IBufferWriter<byte> output, string eventLine, TopicCursor next) =>
        Encoding.ASCII.GetBytes($"{eventLine}id: {TopicCursorFormat.Format(next)}\ndata: ", output);

    private static void WriteEventEnd(IBufferWriter<byte> output, Utf8JsonWriter json)
    {
        json.Flush();
        json.Reset();
        output.Write("\n\n"u8);
    }
}
