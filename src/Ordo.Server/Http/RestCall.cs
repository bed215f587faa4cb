using System.Buffers;
using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>
/// Runs operations for one REST request, and turns their results into responses. Route handlers receive it as a
/// parameter.
/// </summary>
internal sealed class RestCall(HttpContext context, RestRoute route, OperationCall call)
{
    /// <summary>
    /// The number of list items to read at a time. Reads block the member's event loop, and a page of this size takes
    /// only a fraction of a millisecond.
    /// </summary>
    private const int ListPageSize = 500;

    public TimeProvider Clock => call.Clock;

    public HttpRequest Request => context.Request;

    public HttpResponse Response => context.Response;

    /// <summary>The read consistency that the client selected with the query parameter <c>read</c>.</summary>
    public ReadLevel ReadLevel => route.AsksForLocalRead(Request) ? ReadLevel.Local : ReadLevel.Linearizable;

    public static ValueTask<RestCall?> BindAsync(HttpContext context)
    {
        var call = context.CreateOperationCall(context.RequestServices.GetRequiredService<OperationHost>());
        return new(new RestCall(context, RestRoute.Find(context)!, call));
    }

    /// <inheritdoc cref="OperationCall.MeasureReply"/>
    public void MeasureRepliesWith(Func<IMessage, long> measure) => call.MeasureReply = measure;

    /// <summary>Runs an operation, and responds with JSON.</summary>
    public async Task<JsonResult<TResponse>> RunAsync<TRequest, TReply, TResponse>(
        UnaryOperation<TRequest, TReply> operation,
        TRequest request,
        Func<TReply, TResponse> toResponse
    )
        where TRequest : class
        where TReply : class
    {
        var result = await ExecuteAsync(operation, request);
        ReportReadLevel(result.Error);
        return result.IsError ? new(result.Error) : new JsonResult<TResponse>(toResponse(result.Value));
    }

    /// <summary>Runs an operation, and responds with status 204.</summary>
    public async Task<NoContentResult> RunAsync<TRequest, TReply>(
        UnaryOperation<TRequest, TReply> operation,
        TRequest request
    )
        where TRequest : class
        where TReply : class => new((await ExecuteAsync(operation, request)).Error);

    /// <summary>Runs an operation and returns its result. The route handler must write the HTTP response.</summary>
    public ValueTask<OperationResult<TReply>> ExecuteAsync<TRequest, TReply>(
        UnaryOperation<TRequest, TReply> operation,
        TRequest request
    )
        where TRequest : class
        where TReply : class
    {
        RequireDeclared(operation);
        return operation.ExecuteAsync(request, call);
    }

    /// <summary>Starts a streaming operation. The route handler must write the replies to the HTTP response.</summary>
    public IAsyncEnumerable<OperationResult<TReply>> Stream<TRequest, TReply>(
        ServerStreamOperation<TRequest, TReply> operation,
        TRequest request
    )
        where TRequest : class
        where TReply : class
    {
        RequireDeclared(operation);
        return operation.ExecuteAsync(request, call);
    }

    /// <summary>
    /// Reads a list page by page, until the list ends or the query's limit is reached.
    /// </summary>
    /// <remarks>Items are filtered here, so that a search never scans a whole list on the event loop.</remarks>
    public async IAsyncEnumerable<OperationResult<IReadOnlyList<TItem>>> ListPagesAsync<TReply, TItem>(
        UnaryOperation<ListRequest, TReply> operation,
        ListQuery query,
        Func<TReply, IReadOnlyList<TItem>> getItems,
        Func<TItem, string> getName,
        Func<TItem, bool>? filter = null
    )
        where TReply : class
    {
        var request = new ListRequest
        {
            After = query.After ?? "",
            Prefix = query.Prefix ?? "",
            Limit = ListPageSize,
            Level = ReadLevel,
        };
        var remaining = int.CreateSaturating(query.Limit ?? long.MaxValue);
        while (remaining > 0)
        {
            var result = await ExecuteAsync(operation, request);
            if (result.IsError)
            {
                yield return result.Error;
                yield break;
            }

            var items = getItems(result.Value);
            var matches = items
                .Where(item => query.MatchesSearch(getName(item)) && filter?.Invoke(item) != false)
                .Take(remaining)
                .ToList();
            remaining -= matches.Count;
            yield return matches;
            if (items.Count < ListPageSize)
            {
                yield break;
            }

            // Read later pages from this member's local state. That state only moves forward, so no page is older than
            // the first. Local reads save a quorum check if the cluster has no user accounts.
            request.After = getName(items[^1]);
            request.Level = ReadLevel.Local;
        }
    }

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
                    ReportReadLevel(part.Error);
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
                    context.Abort();
                    return false;
                }

                write(part.Value);
                if (
                    HttpMethods.IsHead(Request.Method)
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

    /// <summary>
    /// Streams a long list as a JSON object with a single array field, whose name is <paramref name="member"/>.
    /// </summary>
    public async Task SendJsonListAsync<TPart, TItem>(
        string member,
        IAsyncEnumerable<OperationResult<TPart>> parts,
        Func<TPart, IEnumerable<TItem>> getItems,
        Action<TPart>? setHeaders = null
    )
    {
        var output = Response.BodyWriter;
        var hasItems = false;
        if (await SendPartsAsync(parts, Start, Write))
        {
            output.Write("]}"u8);
        }

        void Start(TPart first)
        {
            setHeaders?.Invoke(first);
            Response.ContentType = RestJson.ContentType;
            Encoding.UTF8.GetBytes($"{{\"{member}\":[", output);
        }

        void Write(TPart part)
        {
            foreach (var item in getItems(part))
            {
                output.Write(hasItems ? ","u8 : []);
                RestJson.Write(output, item);
                hasItems = true;
            }
        }
    }

    /// <summary>
    /// Sets the Location header. The status is 201 for a new resource, or 200 if the resource already existed.
    /// </summary>
    public void ReportCreated(string location, bool existed = false)
    {
        Response.Headers.Location = location;
        Response.StatusCode = existed ? StatusCodes.Status200OK : StatusCodes.Status201Created;
    }

    /// <summary>
    /// Sets the Ordo-Repeated header if the result comes from an earlier request with the same idempotency key.
    /// </summary>
    public void ReportReplayed(bool isReplayed)
    {
        if (isReplayed)
        {
            Response.Headers[RestHeaders.Repeated] = "true";
        }
    }

    /// <summary>
    /// Sets the response header that says whether the read was local or linearizable. The header is also set for errors
    /// such as "not found", because they result from reading the state too.
    /// </summary>
    public void ReportReadLevel(OperationError? error)
    {
        var wasRead =
            error?.Definition.HttpStatus
            is null
                or StatusCodes.Status404NotFound
                or StatusCodes.Status409Conflict
                or StatusCodes.Status410Gone;
        if (route.AcceptsReadLevel && wasRead)
        {
            Response.Headers[RestHeaders.ReadLevel] = ReadLevel == ReadLevel.Local ? "local" : "linearizable";
        }
    }

    private void RequireDeclared(Operation operation)
    {
        if (!route.Operations.Contains(operation))
        {
            throw new UnreachableException(
                $"The handler of {Request.Path} called the operation {operation.Path}, which the handler's route does "
                    + "not declare. Add the operation to Calls(...) where the route is mapped."
            );
        }
    }
}
