using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>POST /v1/sessions</c> opens a session, <c>DELETE /v1/sessions/{id}</c> closes it (INVARIANTS 13).
/// </summary>
internal sealed class SessionEndpoints(HttpFrontEnd frontEnd)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/sessions", OpenAsync)
            .RequirePermission(Permission.None)
            .WithApiDocsAndValidation(
                OpenAsync,
                "sessions",
                "openSession",
                "Opens a session, whose numbered requests are executed once each. It ends after 24 hours without a request.",
                ApiDocs.DescribeResponse(201, "The session.", OpenApiSchemas.OpenSessionResponse),
                ApiDocs.ProblemResponses(400, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/sessions/{id}", CloseAsync)
            .RequirePermission(Permission.None)
            .WithApiDocsAndValidation(
                CloseAsync,
                "sessions",
                "closeSession",
                "Closes a session and forgets its answers.",
                ApiDocs.PathParameter("id", OpenApiSchemas.PositiveInteger, "The session."),
                ApiDocs.DescribeResponse(204, "It was closed."),
                ApiDocs.ProblemResponses(400, 404, 413, 415, 503, 504)
            );
    }

    private async Task OpenAsync(HttpContext context)
    {
        if (await RequestBody.ValidateEmptyAsync(context.Request, frontEnd.MaxRequestBodyBytes) is { } rejection)
        {
            rejection.Write(context.Response);
        }
        else if (
            await frontEnd.SubmitOrWriteProblemAsync(context, new OpenSessionCommand(), session: null) is { } result
        )
        {
            context.Response.StatusCode = StatusCodes.Status201Created;
            context.Response.Headers.Location = $"/v1/sessions/{result.SessionId}";
            JsonResponse.Write(context.Response, writer => writer.WriteNumber("session", result.SessionId));
        }
    }

    private async Task CloseAsync(HttpContext context)
    {
        var text = (string)context.Request.RouteValues["id"]!;
        if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) || id == 0)
        {
            HttpProblem
                .Invalid($"The session is {ClientInputText.QuoteAndTruncate(text)}; allowed: a whole number from 1 on.")
                .Write(context.Response);
        }
        else if (await RequestBody.ValidateEmptyAsync(context.Request, frontEnd.MaxRequestBodyBytes) is { } rejection)
        {
            rejection.Write(context.Response);
        }
        else if (
            await frontEnd.SubmitOrWriteProblemAsync(context, new CloseSessionCommand(id), session: null) is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }
}
