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
internal sealed class MembershipEndpoint(HttpFrontEnd frontEnd)
{
    private const string InvalidBodyMessage =
        """The body is one of {"add":"HOST:PORT"}, {"add":"HOST:PORT","learner":true}, {"promote":4}, {"remove":4} and {"replace":4}.""";

    private static readonly string[] BodyPropertyNames = ["add", "learner", "promote", "remove", "replace"];

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapPost("/v1/cluster/members", HandleAsync)
            .WithApiDocsAndValidation(
                HandleAsync,
                "cluster",
                "changeMembers",
                "Has a member join, gives a learner a vote, takes a member out, or awaits one anew that has lost its directory. Ask the leader.",
                ApiDocs.DescribeRequestBody(OpenApiSchemas.ChangeMembersRequest),
                ApiDocs.DescribeResponse(
                    200,
                    "The change is in force; the member gets its vote once it has caught up.",
                    OpenApiSchemas.ChangeMembersResponse
                ),
                ApiDocs.ProblemResponses(400, 409, 413, 415, 503, 504)
            );

    /// <summary>
    /// Authorizes a membership change against the current users, before this member dials an address.
    /// </summary>
    /// <remarks>
    /// The leader checks the principal again when it proposes the change. That check is enough where this member knows
    /// no users, and there the client gets the precise reason if no quorum exists.
    /// </remarks>
    public static async Task<HttpProblem?> AuthorizeAsync(Caller caller, TimeSpan deadline) =>
        caller.User is null
            ? caller.CheckPermission(Permission.Admin, "")
            : await caller.CatchUpAndCheckPermissionAsync(Permission.Admin, "", deadline);

    private async Task HandleAsync(HttpContext context)
    {
        var (json, rejection) = await RequestBody.ReadJsonAsync(context.Request, frontEnd.MaxRequestBodyBytes);
        var request = new MembershipChangeRequest();
        if (
            (
                rejection
                ?? (
                    JsonObjectReader.TryRead(json, BodyPropertyNames, TryReadProperty, ref request)
                    && request.HasExactlyOneChange
                        ? null
                        : HttpProblem.Invalid(InvalidBodyMessage)
                )
            ) is
            { } problem
        )
        {
            problem.Write(context.Response);
            return;
        }

        var caller = Caller.FromHttpContext(context);
        if (await AuthorizeAsync(caller, frontEnd.RequestTimeout) is { } denial)
        {
            denial.Write(context.Response);
            return;
        }

        var (member, failure) = await request.ExecuteAsync(
            frontEnd.MemberHost,
            caller.Principal,
            frontEnd.RequestTimeout
        );
        if (failure is { } failed)
        {
            HttpFrontEnd.ToProblem(failed).Write(context.Response);
            return;
        }

        JsonResponse.Write(context.Response, writer => writer.WriteNumber("member", member));
    }

    private static bool TryReadProperty(int index, in Utf8JsonReader value, ref MembershipChangeRequest request)
    {
        var number = 0L;
        switch (index)
        {
            case 0 when value.TokenType == JsonTokenType.String:
                request = request with { AddressToAdd = value.GetString() };
                return true;
            case 1 when value.TokenType is JsonTokenType.True or JsonTokenType.False:
                request = request with { IsLearner = value.GetBoolean() };
                return true;
            case > 1
                when JsonObjectReader.TryReadInteger(value, out number)
                    && number is > 0 and <= Primitives.MemberId.MaxValue
                    && request.Change is null:
                request = request with
                {
                    Change = index switch
                    {
                        2 => new MembershipChange.PromoteLearner((int)number),
                        3 => new MembershipChange.RemoveMember((int)number),
                        _ => new MembershipChange.ReplaceMember((int)number),
                    },
                };
                return true;
            default:
                return false;
        }
    }

    /// <summary>What a request asks for.</summary>
    internal readonly record struct MembershipChangeRequest(
        string? AddressToAdd,
        bool IsLearner,
        MembershipChange? Change
    )
    {
        public bool HasExactlyOneChange =>
            AddressToAdd is null
                ? Change is not null && !IsLearner
                : Change is null && MemberAddress.TryParse(AddressToAdd) is not null;

        /// <summary>Gives the member that is meant, or why nothing changed.</summary>
        public async Task<(int Member, Failure? Failure)> ExecuteAsync(
            MemberHost host,
            Principal principal,
            TimeSpan deadline
        ) =>
            AddressToAdd is { } address
                ? await host.AddMemberAsync(principal, address, IsLearner, deadline)
                : (Change!.MemberNumber, await host.ChangeMembershipAsync(principal, Change, deadline));
    }
}
