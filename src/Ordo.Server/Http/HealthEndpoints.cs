using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Ordo.Client;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The liveness and readiness probes. They need no credentials.</summary>
internal static class HealthEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/health/live", () => new JsonResult<HealthResponse>(new HealthResponse("live")))
            .AllowAnonymous()
            .WithTags("health")
            .WithName("isLive")
            .WithSummary("Check whether the process responds");
        routes
            .MapGet("/health/ready", CheckReadinessAsync)
            .AllowAnonymous()
            .Produces<Problem>(StatusCodes.Status503ServiceUnavailable, Problem.ContentType)
            .WithTags("health")
            .WithName("isReady")
            .WithSummary("Check whether this member can serve requests");
    }

    private static async Task<JsonResult<HealthResponse>> CheckReadinessAsync([FromServices] OperationHost host) =>
        await host.Member.GetNotReadyReasonAsync() is { } reason
            ? new(new OperationError(OrdoErrorCode.NotReady, reason))
            : new JsonResult<HealthResponse>(new HealthResponse("ready"));
}

[Description("The response to a successful health check.")]
internal sealed record HealthResponse(string Status);

[JsonSerializable(typeof(HealthResponse))]
internal sealed partial class HealthJsonContext : JsonSerializerContext;
