using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Client;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that manage client sessions.</summary>
internal static class SessionEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/sessions", OpenAsync)
            .Calls(SessionOperations.OpenSession)
            .Produces<SessionResponse>(StatusCodes.Status201Created)
            .WithName("openSession")
            .WithSummary("Open a client session")
            .WithDescription(
                "Requests in a session are numbered, so that the cluster executes each request only once, "
                    + "even if you retry it. A session expires after 24 hours without a request. "
                    + "An idle session can end earlier if its user needs the quota."
            );
        routes
            .MapDelete("/v1/sessions/{id}", CloseAsync)
            .Calls(SessionOperations.CloseSession)
            .WithMetadata(ErrorTable.Get(OrdoErrorCode.SessionNotFound, ErrorVariant.ClosingSession))
            .WithName("closeSession")
            .WithSummary("Close a client session and discard the responses that were stored for retries");
        routes
            .MapPost("/v1/sessions/{id}/acknowledge", AcknowledgeAsync)
            .Calls(SessionOperations.AcknowledgeResponses)
            .WithName("acknowledgeResponses")
            .WithSummary("Discard the stored responses that the client has received");
    }

    private static async Task<IResult> OpenAsync(RestCall call) =>
        await call.RunAsync(SessionOperations.OpenSession, new(), reply =>
        {
            call.ReportCreated($"/v1/sessions/{reply.SessionId}");
            return new SessionResponse(reply.SessionId);
        });

    private static Task<NoContentResult> CloseAsync(
        [IntegerRange(1), Description("The session.")] long id,
        RestCall call
    ) => call.RunAsync(SessionOperations.CloseSession, new() { SessionId = (ulong)id });

    private static Task<NoContentResult> AcknowledgeAsync(
        [IntegerRange(1), Description("The session.")] long id,
        [IntegerRange(1), Description("The lowest request number whose response is still needed.")] long lowestPending,
        RestCall call
    ) =>
        call.RunAsync(
            SessionOperations.AcknowledgeResponses,
            new() { SessionId = (ulong)id, LowestPending = (ulong)lowestPending }
        );
}

[Description("The ID of a new client session.")]
internal sealed record SessionResponse(ulong Session);

[JsonSerializable(typeof(SessionResponse))]
internal sealed partial class SessionJsonContext : JsonSerializerContext;
