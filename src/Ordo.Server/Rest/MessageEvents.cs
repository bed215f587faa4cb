using System.Buffers;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Access;
using Ordo.State;

namespace Ordo.Server.Rest;

/// <summary>
/// Sends the messages of a topic as they come, as server-sent events (the HTML standard, section 9.2).
/// </summary>
/// <remarks>
/// An event's id names the topic too: who comes back with it to another topic of the same name is told so.
/// </remarks>
internal sealed class MessageEvents(MemberFace face, TimeProvider time, CancellationToken stopping)
{
    public const string ContentType = "text/event-stream";

    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(15); // What the standard advises for the sake of boxes on the way.

    /// <summary>
    /// Goes on until the reader or the member leaves, the topic is removed, or messages are gone before they were read.
    /// </summary>
    public async Task SendAsync(HttpContext context, string topic, TopicPlace from)
    {
        context.Response.ContentType = ContentType;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers["X-Accel-Buffering"] = "no"; // nginx would keep events until it has many.
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        try
        {
            await SendAsync(context, new TopicReader(face.Host, topic, from, face.Deadline, hasRead: true), end.Token);
        }
        catch (OperationCanceledException)
        {
            // The reader or the member left: both know how to go on.
        }
        finally
        {
            await end.CancelAsync(); // Nobody waits for the next message any more.
        }
    }

    private async Task SendAsync(HttpContext context, TopicReader reader, CancellationToken end)
    {
        var next = reader.NextAsync(end);
        while (await SlowReaders.SendAsync(context, time))
        {
            if (!await ComesAsync(next))
            {
                context.Response.BodyWriter.Write(":\n\n"u8);
                continue;
            }

            if (
                (await next).Value is not { } page
                || Caller.Of(context).Check(Right.Read, reader.Topic) is not null
                || !Write(context.Response.BodyWriter, page)
            )
            {
                return;
            }

            next = reader.NextAsync(end);
        }
    }

    private async Task<bool> ComesAsync(Task next)
    {
        try
        {
            await next.WaitAsync(Silence, time);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Writes the events of a page; false when it is the last one.</summary>
    private static bool Write(IBufferWriter<byte> output, TopicPage page)
    {
        using var json = new Utf8JsonWriter(output, Json.Options);
        foreach (var message in page.Messages)
        {
            Begin(output, "", page.Topic, message.Offset);
            MessageJson.Write(json, message);
            End(output, json);
        }

        if (page.Kind == TopicPageKind.HistoryGone)
        {
            Begin(output, "event: history-gone\n", page.Topic, page.Next.Next - 1); // Who comes back with this id goes on with what there is.
            json.WriteStartObject();
            MessageProblem.WriteMembers(json, page);
            json.WriteEndObject();
            End(output, json);
        }

        return page.Kind == TopicPageKind.Messages;
    }

    private static void Begin(IBufferWriter<byte> output, string kind, ulong topic, long offset) =>
        Encoding.ASCII.GetBytes($"{kind}id: {MessageQuery.EventId(new TopicPlace(topic, offset))}\ndata: ", output);

    private static void End(IBufferWriter<byte> output, Utf8JsonWriter json)
    {
        json.Flush();
        json.Reset();
        output.Write("\n\n"u8);
    }
}
