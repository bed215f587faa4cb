using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

public sealed class GetInterfaceTests
{
    [Fact]
    public async Task A_lost_quorum_is_named_together_with_the_outcome()
    {
        var unavailable = await MessageForAsync(new OrdoNotDoneException("Timed out."));
        var unknown = await MessageForAsync(new OrdoUnknownException("Timed out."));

        Assert.Matches("^No quorum .* the database and front ends 0 and 1.* Nothing was changed", unavailable);
        Assert.Matches("^No quorum .* the database and front ends 0 and 1.* The outcome is unknown", unknown);
    }

    [Fact]
    public async Task A_rejection_by_the_cluster_is_not_blamed_on_the_quorum() =>
        Assert.Equal("Too long.", await MessageForAsync(new OrdoRefusedException(OrdoRefusal.Invalid, "Too long.")));

    private static async Task<string> MessageForAsync(OrdoException error)
    {
        var methods = new Dictionary<(string, int), Method> { [("newElection", 0)] = _ => throw error };
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Request = { Path = "/newElection" }, Response = { Body = body } };
        await new GetInterface(methods).AnswerAsync(context);
        return $"{JsonNode.Parse(body.ToArray())!["message"]}";
    }
}
