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
        routes.MapGet("/health/live", CheckLivenessAsync).AllowAnonymous();
        routes.MapGet("/health/ready", context => CheckReadinessAsync(context, host)).AllowAnonymous();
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
