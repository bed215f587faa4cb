using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Systems.Olympics.Api;

namespace Ordo.Systems.Tests.Olympics;

public sealed class RpcRouterTests
{
    [Fact]
    public async Task Quorum_loss_error_states_the_cause_and_the_outcome()
    {
        var unavailable = await GetResponseMessageForExceptionAsync(new OrdoUnavailableException("Timed out."));
        var outcomeUnknown = await GetResponseMessageForExceptionAsync(new OrdoOutcomeUnknownException("Timed out."));

        Assert.Matches("^No quorum .* the database, front end 0 and front end 1.* Nothing was changed", unavailable);
        Assert.Matches(
            "^No quorum .* the database, front end 0 and front end 1.* The outcome is unknown",
            outcomeUnknown
        );
    }

    [Fact]
    public async Task Cluster_rejection_is_not_reported_as_quorum_loss() =>
        Assert.Equal(
            "Too long.",
            await GetResponseMessageForExceptionAsync(new OrdoRejectedException(OrdoErrorCode.Invalid, "Too long."))
        );

    private static async Task<string> GetResponseMessageForExceptionAsync(OrdoException error)
    {
        var methods = new Dictionary<(string, int), RpcHandler> { [("newElection", 0)] = _ => throw error };
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Path = "/newElection" }, Response = { Body = body } };
        await new RpcRouter(methods).HandleAsync(context);
        return $"{JsonNode.Parse(body.ToArray())!["message"]}";
    }
}
