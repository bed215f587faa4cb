using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Ordo.Server.FlowControl;
using Ordo.Server.Json;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Runs the operation of one HTTP request, and turns its result into a response.</summary>
/// <param name="request">The request of the route's operation, as <see cref="RequestBinder"/> has built it.</param>
internal sealed class RestCall(HttpContext context, RestRoute route, OperationCall call, IMessage request)
{
    /// <summary>The memory that every call holds covers the JSON of a reply up to this size.</summary>
    private const int SmallReplyBytes = 128;

    public HttpContext Context => context;

    public HttpResponse Response => context.Response;

    public TimeProvider Clock => call.Clock;

    public static long MeasureJson(IMessage reply) =>
        reply.CalculateSize() <= SmallReplyBytes ? SmallReplyBytes : ApiJsonWriter.EstimateBytes(reply);

    /// <summary>Returns the request, which a handler can complete before it runs the operation.</summary>
    public TRequest GetRequest<TRequest>() => (TRequest)request;

    /// <summary>Returns the value of one of the <see cref="RestRoute.Flags"/>.</summary>
    public bool HasFlag(string name) => context.Request.Query[name] == "true";

    /// <summary>Runs the operation, and writes its result as the response.</summary>
    public async Task RunAsync<TRequest, TReply>(UnaryOperation<TRequest, TReply> operation)
        where TRequest : class
        where TReply : class, IMessage
    {
        var result = await operation.ExecuteAsync(GetRequest<TRequest>(), call);
        if (result.IsError)
        {
            Response.WriteProblem(result.Error);
        }
        else if (result.Value is Empty)
        {
            Response.StatusCode = StatusCodes.Status204NoContent;
        }
        else
        {
            var isCreated = route.IsCreation && !AlreadyExisted(result.Value);
            Response.StatusCode = isCreated ? StatusCodes.Status201Created : StatusCodes.Status200OK;
            Response.WriteJson(result.Value);
        }
    }

    /// <summary>Runs the operation. The handler must write its result to the response.</summary>
    public ValueTask<OperationResult<TReply>> ExecuteAsync<TRequest, TReply>(UnaryOperation<TRequest, TReply> operation)
        where TRequest : class
        where TReply : class => operation.ExecuteAsync(GetRequest<TRequest>(), call);

    /// <summary>Starts a streaming operation. The handler must write the replies to the response.</summary>
    public IAsyncEnumerable<OperationResult<TReply>> Stream<TRequest, TReply>(
        ServerStreamOperation<TRequest, TReply> operation
    )
        where TRequest : class
        where TReply : class => operation.ExecuteAsync(GetRequest<TRequest>(), call);

    /// <summary>Sends a long response part by part, so that a slow client holds only one part in memory.</summary>
    /// <remarks>An error after the first part aborts the response, because its status has already been sent.</remarks>
    /// <param name="start">Sets the headers, given the first part.</param>
    /// <returns>Whether all parts were sent.</returns>
    public async Task<bool> SendPartsAsync<T>(
        IAsyncEnumerable<OperationResult<T>> parts,
        Action<T> start,
        Action<T> write
    )
    {
        var hasStarted = false;
        try
        {
            await foreach (var part in parts)
            {
                if (!hasStarted)
                {
                    if (part.IsError)
                    {
                        Response.WriteProblem(part.Error);
                        return false;
                    }

                    start(part.Value);
                    hasStarted = true;
                }

                if (part.IsError)
                {
                    context.Drop($"The response has failed after its first part: {part.Error.Message}");
                    return false;
                }

                write(part.Value);
                if (
                    HttpMethods.IsHead(context.Request.Method)
                    || !await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, Clock)
                )
                {
                    return false;
                }
            }

            return true;
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            return false;
        }
    }

    private static bool AlreadyExisted(IMessage reply) =>
        reply.Descriptor.FindFieldByName("already_existed")?.Accessor.GetValue(reply) is true;
}
