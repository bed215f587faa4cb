using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;

namespace Ordo.Server.Http;

/// <summary><c>GET /health/live</c> and <c>GET /health/ready</c>.</summary>
internal sealed class HealthEndpoints(HttpFrontEnd frontEnd)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/health/live", HandleLivenessAsync)
            .AllowUnauthenticated()
            .WithApiDocsAndValidation(
                HandleLivenessAsync,
                "health",
                "isLive",
                "Whether the process answers.",
                ApiDocs.DescribeResponse(200, "It does.", OpenApiSchemas.HealthResponse)
            );
        routes
            .MapGet("/health/ready", HandleReadinessAsync)
            .AllowUnauthenticated()
            .WithApiDocsAndValidation(
                HandleReadinessAsync,
                "health",
                "isReady",
                "Whether this member takes requests: it knows a leader and passes a barrier within an election time-out.",
                ApiDocs.DescribeResponse(200, "It does.", OpenApiSchemas.HealthResponse),
                ApiDocs.ProblemResponses(503)
            );
    }

    private Task HandleLivenessAsync(HttpContext context) => WriteStatusAsync(context, "live");

    private async Task HandleReadinessAsync(HttpContext context)
    {
        if (await ReadinessCheck.GetNotReadyReasonAsync(frontEnd.MemberHost) is { } reason)
        {
            HttpProblem.Unavailable("not-ready", reason).Write(context.Response);
            return;
        }

        await WriteStatusAsync(context, "ready");
    }

    private static Task WriteStatusAsync(HttpContext context, string status)
    {
        JsonResponse.Write(context.Response, writer => writer.WriteString("status", status));
        return Task.CompletedTask;
    }
}
