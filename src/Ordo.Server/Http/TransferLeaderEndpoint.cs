using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>POST /v1/cluster/transfer-leader</c>: another member leads, before this one is stopped for example.
/// </summary>
internal sealed class TransferLeaderEndpoint(HttpFrontEnd frontEnd)
{
    private static readonly string[] BodyPropertyNames = ["to"];

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost("/v1/cluster/transfer-leader", HandleAsync)
            .WithApiDocsAndValidation(
                HandleAsync,
                "cluster",
                "transferLeader",
                "Has another member lead: the one that is named, or whoever suits best.",
                ApiDocs.DescribeRequestBody(OpenApiSchemas.TransferLeaderRequest),
                ApiDocs.DescribeResponse(200, "That member leads now.", OpenApiSchemas.TransferLeaderResponse),
                ApiDocs.ProblemResponses(400, 409, 413, 415, 503)
            );

    /// <summary>Why a transfer came to nothing, for both faces; null when it did come to something.</summary>
    public static HttpProblem? GetTransferProblem(int? target, int selfId, int? leader) =>
        leader switch
        {
            null => HttpProblem.Unavailable(
                "not-leader",
                "This member does not lead. Send the request to the one that does: /v1/cluster names it. Where etcd orders, none does."
            ),
            _ when leader == target || (target is null && leader != selfId) => null,
            _ => new HttpProblem(
                StatusCodes.Status409Conflict,
                "transfer-failed",
                $"{(target is null ? "No other member has taken over: none is" : $"Member {target} has not taken over: it is not")} there with a vote, or too far behind. Member {leader} leads."
            ),
        };

    private async Task HandleAsync(HttpContext context)
    {
        long? target = null;
        var (json, rejection) = await RequestBody.ReadJsonAsync(context.Request, frontEnd.MaxRequestBodyBytes);
        var members = (await frontEnd.MemberHost.GetClusterStatusAsync()).Members.Select(member => member.Id).ToList();
        var problem = rejection
            ?? (
                json.IsEmpty
                || JsonObjectReader.TryRead(
                    json,
                    BodyPropertyNames,
                    JsonObjectReader.TryReadIntegerProperty,
                    ref target
                )
                    ? (HttpProblem?)null
                    : HttpProblem.Invalid("""The body is {"to":2}, or {} for whoever suits best.""")
            )
            ?? (
                target is null || members.Contains((int)target)
                    ? (HttpProblem?)null
                    : HttpProblem.Invalid($"There is no member {target}; the cluster has {string.Join(", ", members)}.")
            );
        problem ??= await Caller
            .FromHttpContext(context)
            .CatchUpAndCheckPermissionAsync(Permission.Admin, "", frontEnd.RequestTimeout);
        var leader = problem is null ? await frontEnd.MemberHost.TransferLeaderAsync((int?)target) : null;
        if ((problem ?? GetTransferProblem((int?)target, frontEnd.MemberHost.Id, leader)) is { } error)
        {
            error.Write(context.Response);
            return;
        }

        JsonResponse.Write(context.Response, writer => writer.WriteNumber("leader", leader!.Value));
    }
}
