using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Writes the error response for an unknown path (404) or an unsupported HTTP method (405).</summary>
internal static class UnmatchedRouteMiddleware
{
    private const string OpenApiHint = "See /openapi/v1.json for the available requests.";

    /// <summary>
    /// Adds the middleware. It must come after routing, because it checks whether a route has matched.
    /// </summary>
    public static void Use(IApplicationBuilder app) =>
        app.Use(next => context => context.GetEndpoint() is RouteEndpoint ? next(context) : HandleAsync(context, next));

    private static async Task HandleAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        var response = context.Response;
        if (response.HasStarted || response.StatusCode < StatusCodes.Status400BadRequest)
        {
            return;
        }

        if (context.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true)
        {
            response.StatusCode = StatusCodes.Status200OK;
            response.ContentType = "application/grpc";
            response.Headers["grpc-status"] = "12"; // 12 is the gRPC status UNIMPLEMENTED.
            response.Headers["grpc-message"] = $"There is no method {context.Request.Path.ToUriComponent()}.";
            return;
        }

        var isMethodNotAllowed = response.StatusCode == StatusCodes.Status405MethodNotAllowed;
        var error = OperationError.Invalid(FormatProblemDetail(context.Request, response, isMethodNotAllowed));
        response.WriteProblem(error with { HttpStatus = response.StatusCode });
    }

    private static string FormatProblemDetail(HttpRequest request, HttpResponse response, bool isMethodNotAllowed) =>
        (request.Path.HasValue, isMethodNotAllowed) switch
        {
            // For example, an HTTP CONNECT request has no path.
            (false, _) => $"The {request.Method} request has no URL path. {OpenApiHint}",
            (_, true) => $"{request.Path} does not support {request.Method}. Use {response.Headers.Allow}.",
            _ => $"There is nothing at {request.Path}. {OpenApiHint}",
        };
}
