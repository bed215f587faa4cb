using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.Server.Http;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>Connects an ASP.NET Core request, whether REST or gRPC, to the operation layer.</summary>
internal static class HttpContextOperationExtensions
{
    public static Caller GetCaller(this HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    /// <summary>Ends a request without a complete response, and logs why.</summary>
    public static void Drop(this HttpContext context, string reason)
    {
        if (context.Features.Get<Caller>() is { } caller)
        {
            context.RequestServices.GetRequiredService<SecurityLog>().WriteDrop(caller.Source, reason);
        }

        context.Abort();
    }

    /// <summary>Creates the <see cref="OperationCall"/> for an HTTP request.</summary>
    /// <param name="deadline">The client's deadline in UTC, if it has one.</param>
    /// <param name="cancellation">Replaces <see cref="HttpContext.RequestAborted"/>.</param>
    public static OperationCall CreateOperationCall(
        this HttpContext context,
        OperationHost host,
        DateTime? deadline = null,
        CancellationToken? cancellation = null
    ) =>
        new(host, context.GetCaller(), deadline ?? DateTime.MaxValue)
        {
            Cancellation = cancellation ?? context.RequestAborted,
            Trace = Activity.Current?.Context ?? default,
            Memory = context.Features.GetRequiredFeature<CallMemory>(),
        };

    /// <summary>Returns the operation that a REST or gRPC request calls, or null if it calls none.</summary>
    public static Operation? FindOperation(this HttpContext context) =>
        RestRoute.Find(context)?.Operation ?? context.GetEndpoint()?.Metadata.GetMetadata<Operation>();
}
