using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The liveness and readiness probes. They need no credentials.</summary>
internal static class HealthEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var host = routes.ServiceProvider.GetRequiredService<OperationHost>();

        // By default, the health checks of HAProxy use the method OPTIONS and the path "/".
        string[] methods = [HttpMethods.Get, HttpMethods.Head, HttpMethods.Options];
        routes.MapMethods("/", [HttpMethods.Options], CheckLivenessAsync).AllowAnonymous();
        routes.MapMethods("/health/live", methods, CheckLivenessAsync).AllowAnonymous();
        routes.MapMethods("/health/ready", methods, context => CheckReadinessAsync(context, host)).AllowAnonymous();
    }

    private static Task CheckLivenessAsync(HttpContext context)
    {
        context.Response.WriteJson("""{"status":"live"}"""u8);
        return Task.CompletedTask;
    }

    private static async Task CheckReadinessAsync(HttpContext context, OperationHost host)
    {
        if (await host.Member.GetNotReadyReasonAsync() is { } reason)
        {
            context.Response.WriteProblem(OperationError.Unavailable(reason));
        }
        else
        {
            context.Response.WriteJson("""{"status":"ready"}"""u8);
        }
    }
}
