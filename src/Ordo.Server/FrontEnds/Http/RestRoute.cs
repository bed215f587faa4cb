using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Access;
using Ordo.Server.Json;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Offers an operation at a URL. The OpenAPI document is generated from the routes and the protos.</summary>
/// <param name="Pattern">The path. Each parameter has the JSON name of a field of the operation's request.</param>
/// <param name="Handler">Runs the operation, and writes the response.</param>
internal sealed record RestRoute(string Method, string Pattern, Operation Operation, Func<RestCall, Task> Handler)
{
    public const string BinaryContentType = "application/octet-stream";
    public const int DefaultMaxJsonBytes = 64 * 1024;

    /// <summary>The name in generated clients. A second route of the same operation needs its own.</summary>
    public string Name { get; init; } = Operation.Rpc.Name;

    /// <summary>What a client must know besides the description of the rpc.</summary>
    public string? Description { get; init; }

    /// <summary>The JSON names of the request's fields that a client cannot send to this route.</summary>
    public IReadOnlyList<string> OmittedFields { get; init; } = [];

    /// <summary>Further query parameters with the values true and false, which the handler reads.</summary>
    public IReadOnlyList<string> Flags { get; init; } = [];

    /// <summary>Whether the handler reads the body, which can have any content type. Otherwise, it is JSON.</summary>
    public bool HasRawBody { get; init; }

    /// <summary>The size limit of a JSON body, if the default is too low for this route.</summary>
    public int? MaxJsonBytes { get; init; }

    public IReadOnlyList<string> ResponseContentTypes { get; init; } = [ApiJson.ContentType];

    /// <summary>Whether unknown query parameters are ignored. Monitoring tools often add some.</summary>
    public bool IgnoresUnknownParameters { get; init; }

    /// <summary>The path parameter with the name on which the caller needs permission, or null for all names.</summary>
    public string? TargetParameter { get; init; } = "name";

    public bool IsWrite => !HttpMethods.IsGet(Method);

    /// <summary>Whether a success has status 201, unless the response says that the resource already existed.</summary>
    public bool IsCreation { get; } = Operation.Rpc.Name.StartsWith("Create", StringComparison.Ordinal);

    /// <summary>Creates a route that responds with the reply as JSON, or with status 204 if that is empty.</summary>
    public static RestRoute Route<TRequest, TReply>(
        string method,
        string pattern,
        UnaryOperation<TRequest, TReply> operation,
        int? maxJsonBytes = null
    )
        where TRequest : class
        where TReply : class, IMessage =>
        new(method, pattern, operation, call => call.RunAsync(operation)) { MaxJsonBytes = maxJsonBytes };

    public static RestRoute? Find(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<RestRoute>();

    public void Map(IEndpointRouteBuilder routes)
    {
        var host = routes.ServiceProvider.GetRequiredService<OperationHost>();
        var binder = new RequestBinder(this);
        string[] methods = IsWrite ? [Method] : [HttpMethods.Get, HttpMethods.Head];
        var endpoint = routes
            .MapMethods(Pattern, methods, context => InvokeAsync(context, binder, host))
            .WithMetadata(this)
            .RequirePermission(Operation.Permission, IsLocalRead);
        if (HasRawBody || MaxJsonBytes is not null)
        {
            // The route enforces its own limit, which is higher than Kestrel's.
            endpoint.WithMetadata(new DisableRequestSizeLimitAttribute());
        }
    }

    private bool IsLocalRead(HttpContext context) =>
        Operation.IsAlwaysLocal || (Operation.SupportsLocalReads && context.Request.Query["readLevel"] == "local");

    private async Task InvokeAsync(HttpContext context, RequestBinder binder, OperationHost host)
    {
        try
        {
            var request = await binder.BindAsync(context.Request);
            var call = context.CreateOperationCall(host);
            if (ResponseContentTypes is not [BinaryContentType])
            {
                call.MeasureReply = RestCall.MeasureJson;
            }

            await Handler(new RestCall(context, this, call, request));
        }
        catch (BindingException rejection)
        {
            context.Response.WriteProblem(rejection.Error);
        }
    }
}
