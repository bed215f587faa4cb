using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Http;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Sends a subscription as server-sent events (HTML standard, section 9.2).</summary>
/// <remarks>
/// The ID of each event is a cursor, so a browser that reconnects continues after the last message that it received.
/// ASP.NET Core's built-in support is not used, because it cannot send comments or events that have only an ID.
/// </remarks>
/// <param name="start">The position that the client asked for.</param>
/// <param name="onStarted">
/// A callback that runs before the headers are sent. It receives the error if the subscription failed to start, and
/// null otherwise.
/// </param>
internal sealed class MessageEventStream(
    IAsyncEnumerable<OperationResult<MessageFrame>> frames,
    TopicStart start,
    Action<OperationError?> onStarted,
    TimeProvider clock
) : IResult
{
    public const string ContentType = "text/event-stream";

    /// <summary>
    /// How long a browser should wait before reconnecting after a temporary error. A leader election usually finishes
    /// within this time.
    /// </summary>
    private const int ReconnectDelayMs = 1000;

    /// <summary>
    /// The interval at which an idle stream sends a comment, so that proxies keep the connection open. The HTML
    /// standard recommends this value.
    /// </summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    /// <summary>Returns whether the client requested an event stream and the route supports one.</summary>
    public static bool IsRequested(HttpContext context) =>
        RestRoute.Find(context)?.Operations.Contains(MessageOperations.Subscribe) == true
        && context.Request.Headers.Accept.ToString().Contains(ContentType, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Responds with status 200 and an empty event stream if a request for an event stream has failed with a temporary
    /// error.
    /// </summary>
    /// <remarks>
    /// A browser reconnects after a stream ends, but gives up for good after any status other than 200. The stream has
    /// no blank line, because that would end an event, and some clients would then forget their last event ID.
    /// </remarks>
    /// <returns>False if the error is permanent or the request is not for an event stream.</returns>
    public static bool TryWriteReconnectResponse(HttpResponse response, OperationError error)
    {
        var isTemporary = error.Definition.HttpStatus is StatusCodes.Status429TooManyRequests or >= 500;
        if (!isTemporary || !IsRequested(response.HttpContext))
        {
            return false;
        }

        WriteHeaders(response);
        Encoding.UTF8.GetBytes(
            $"retry: {ReconnectDelayMs}\n: {error.Message.ReplaceLineEndings(" ")}\n",
            response.BodyWriter
        );
        return true;
    }

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(httpContext.RequestAborted);
        await using var enumerator = frames.GetAsyncEnumerator(ending.Token);
        try
        {
            if (await enumerator.MoveNextAsync() && TryStart(httpContext, enumerator.Current))
            {
                await SendFramesAsync(httpContext, enumerator, ending);
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The client has disconnected, which is the normal end of a stream. There is no one to send an error to.
        }
    }

    private static void WriteHeaders(HttpResponse response)
    {
        response.ContentType = ContentType;
        response.Headers.CacheControl = "no-store";
        response.Headers["X-Accel-Buffering"] = "no"; // Without this header, nginx buffers the events.
    }

    /// <summary>
    /// Writes one event for each message in <paramref name="frame"/>. Returns false if the frame holds an error. The
    /// caller must then end the stream.
    /// </summary>
    private static bool TryWriteEvents(IBufferWriter<byte> output, OperationResult<MessageFrame> frame)
    {
        if (frame.IsError)
        {
            if (frame.Error.Resume is { } resumePoint)
            {
                // The requested position is not available, so send a valid cursor as the event ID. A browser continues
                // from that cursor when it reconnects.
                var resume = ResumeResponse.From(resumePoint);
                WriteEvent(output, $"event: {frame.Error.Definition.WireCode}\nid: {resume.Cursor}\n", resume);
            }

            return false;
        }

        foreach (var message in frame.Value.Messages)
        {
            var data = MessageResponse.From(frame.Value.TopicId, message);
            WriteEvent(output, $"id: {data.Cursor}\n", data);
        }

        return true;
    }

    private static void WriteEvent<T>(IBufferWriter<byte> output, string fields, T data)
    {
        Encoding.ASCII.GetBytes($"{fields}data: ", output);
        RestJson.Write(output, data);
        output.Write("\n\n"u8);
    }

    /// <summary>Starts the response. Returns false if no events follow.</summary>
    private bool TryStart(HttpContext context, OperationResult<MessageFrame> first)
    {
        onStarted(first.Error);
        if (first.Error is { Resume: null } error)
        {
            context.Response.WriteProblem(error);
            return false;
        }

        WriteHeaders(context.Response);
        if (HttpMethods.IsHead(context.Request.Method))
        {
            return false;
        }

        // Send the starting cursor as the ID of an event without data. A browser sends that ID back when it reconnects.
        // The server can then detect a recreated topic, even if the browser has received no message.
        if (first.Value is { Messages.Count: 0, TopicId: not 0 } frame && start.TopicId == 0)
        {
            Encoding.ASCII.GetBytes($"id: {new Cursor(frame.TopicId, frame.Next)}\n\n", context.Response.BodyWriter);
        }

        return true;
    }

    /// <summary>
    /// Sends the subscription's messages until it ends. Sends keep-alive comments while no messages arrive.
    /// </summary>
    private async Task SendFramesAsync(
        HttpContext context,
        IAsyncEnumerator<OperationResult<MessageFrame>> enumerator,
        CancellationTokenSource ending
    )
    {
        var output = context.Response.BodyWriter;
        while (
            TryWriteEvents(output, enumerator.Current)
            && await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, clock)
        )
        {
            var next = enumerator.MoveNextAsync().AsTask();
            while (!await CompletesBeforeKeepAliveAsync(next))
            {
                output.Write(":\n\n"u8);
                if (!await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, clock))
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
        await next.WaitAsync(KeepAliveInterval, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return next.IsCompleted;
    }
}
