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
internal sealed class TransferRoute(MemberFace face)
{
    private static readonly string[] Names = ["to"];

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost("/v1/cluster/transfer-leader", AnswerAsync)
            .As(
                AnswerAsync,
                "cluster",
                "transferLeader",
                "Has another member lead: the one that is named, or whoever suits best.",
                Describe.Body(Schemas.TransferBody),
                Describe.Answers(200, "That member leads now.", Schemas.Leader),
                Describe.Refuses(400, 409, 413, 415, 503)
            );

    /// <summary>Why a transfer came to nothing, for both faces; null when it did come to something.</summary>
    public static Problem? ProblemOf(int? to, int self, int? leader) =>
        leader switch
        {
            null => Problem.NotDone(
                "not-leader",
                "This member does not lead. Send the request to the one that does: /v1/cluster names it. Where etcd orders, none does."
            ),
            _ when leader == to || (to is null && leader != self) => null,
            _ => new Problem(
                StatusCodes.Status409Conflict,
                "not-taken-over",
                $"{(to is null ? "No other member has taken over: none is" : $"Member {to} has not taken over: it is not")} there with a vote, or too far behind. Member {leader} leads."
            ),
        };

    private async Task AnswerAsync(HttpContext context)
    {
        long? to = null;
        var (json, refusal) = await RequestBody.ReadJsonAsync(context.Request, face.MaxBodyBytes);
        var members = (await face.Host.ClusterAsync()).Members.Select(member => member.Id).ToList();
        var problem = refusal
            ?? (
                json.IsEmpty || JsonObject.TryRead(json, Names, JsonObject.TryTakeWhole, ref to)
                    ? (Problem?)null
                    : Problem.Invalid("""The body is {"to":2}, or {} for whoever suits best.""")
            )
            ?? (
                to is null || members.Contains((int)to)
                    ? (Problem?)null
                    : Problem.Invalid($"There is no member {to}; the cluster has {string.Join(", ", members)}.")
            );
        problem ??= await Caller.Of(context).AuthorizeAsync(Right.Admin, "", face.Deadline);
        var leader = problem is null ? await face.Host.TransferLeaderAsync((int?)to) : null;
        if ((problem ?? ProblemOf((int?)to, face.Host.Id, leader)) is { } told)
        {
            told.Write(context.Response);
            return;
        }

        Json.Write(context.Response, writer => writer.WriteNumber("leader", leader!.Value));
    }
}
