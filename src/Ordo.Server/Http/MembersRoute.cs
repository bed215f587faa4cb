using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>POST /v1/cluster/members</c>: members come and go, one change at a time.</summary>
internal sealed class MembersRoute(MemberFace face)
{
    private const string Allowed =
        """The body is one of {"add":"HOST:PORT"}, {"add":"HOST:PORT","learner":true}, {"promote":4}, {"remove":4} and {"replace":4}.""";

    private static readonly string[] Names = ["add", "learner", "promote", "remove", "replace"];

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost("/v1/cluster/members", AnswerAsync)
            .As(
                AnswerAsync,
                "cluster",
                "changeMembers",
                "Has a member join, gives a learner a vote, takes a member out, or awaits one anew that has lost its directory. Ask the leader.",
                Describe.Body(Schemas.MembersBody),
                Describe.Answers(
                    200,
                    "The change is in force; the member gets its vote once it has caught up.",
                    Schemas.Member
                ),
                Describe.Refuses(400, 409, 413, 415, 503, 504)
            );

    /// <summary>
    /// Authorizes a membership change against the current users, before this member dials an address.
    /// </summary>
    /// <remarks>
    /// The leader checks the principal again when it proposes the change. That check is enough where this member knows
    /// no users, and there the client gets the precise reason if no quorum exists.
    /// </remarks>
    public static async Task<Problem?> AuthorizeAsync(Caller caller, TimeSpan deadline) =>
        caller.User is null ? caller.Check(Right.Admin, "") : await caller.AuthorizeAsync(Right.Admin, "", deadline);

    private async Task AnswerAsync(HttpContext context)
    {
        var (json, refusal) = await RequestBody.ReadJsonAsync(context.Request, face.MaxBodyBytes);
        var asked = new Asked();
        if (
            (
                refusal
                ?? (
                    JsonObject.TryRead(json, Names, TryTake, ref asked) && asked.IsOne ? null : Problem.Invalid(Allowed)
                )
            ) is
            { } wrong
        )
        {
            wrong.Write(context.Response);
            return;
        }

        var caller = Caller.Of(context);
        if (await AuthorizeAsync(caller, face.Deadline) is { } denial)
        {
            denial.Write(context.Response);
            return;
        }

        var (member, failure) = await asked.CarryOutAsync(face.Host, caller.Principal, face.Deadline);
        if (failure is { } failed)
        {
            MemberFace.Of(failed).Write(context.Response);
            return;
        }

        Json.Write(context.Response, writer => writer.WriteNumber("member", member));
    }

    private static bool TryTake(int name, in Utf8JsonReader value, ref Asked asked)
    {
        var number = 0L;
        switch (name)
        {
            case 0 when value.TokenType == JsonTokenType.String:
                asked = asked with { Add = value.GetString() };
                return true;
            case 1 when value.TokenType is JsonTokenType.True or JsonTokenType.False:
                asked = asked with { IsLearner = value.GetBoolean() };
                return true;
            case > 1
                when JsonObject.TryWhole(value, out number)
                    && number is > 0 and <= Primitives.MemberId.Max
                    && asked.Change is null:
                asked = asked with
                {
                    Change = name switch
                    {
                        2 => new MemberChange.Promote((int)number),
                        3 => new MemberChange.Remove((int)number),
                        _ => new MemberChange.Replace((int)number),
                    },
                };
                return true;
            default:
                return false;
        }
    }

    /// <summary>What a request asks for.</summary>
    internal readonly record struct Asked(string? Add, bool IsLearner, MemberChange? Change)
    {
        public bool IsOne =>
            Add is null ? Change is not null && !IsLearner : Change is null && MemberAddress.TryParse(Add) is not null;

        /// <summary>Gives the member that is meant, or why nothing changed.</summary>
        public async Task<(int Member, Failure? Failure)> CarryOutAsync(
            MemberHost host,
            Principal principal,
            TimeSpan deadline
        ) =>
            Add is { } address
                ? await host.AddAsync(principal, address, IsLearner, deadline)
                : (Change!.Member, await host.ChangeAsync(principal, Change, deadline));
    }
}
