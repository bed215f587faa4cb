using System.Text.RegularExpressions;
using Ordo.Protocol;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests what the Python and TypeScript clients assume about the HTTP API.</summary>
[Kind(TestKind.RealTime)]
public sealed class ClientPackageContractTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    [Fact]
    public async Task Request_for_another_cluster_has_no_effect()
    {
        const string Next = "/v1/sequences/pinned/next";
        var id = (string)(await member.Api.GetAsync("/v1/cluster")).BodyJson["id"]!;

        var other = await member.Api.PostAsync(Next, ("Ordo-Cluster-Id", $"{Guid.NewGuid()}"));
        var empty = await member.Api.PostAsync(Next, ("Ordo-Cluster-Id", ""));
        var same = await member.Api.PostAsync(Next, ("Ordo-Cluster-Id", id));

        Assert.Equal("cluster-mismatch", (string?)other.BodyJson["code"]);
        Assert.Equal("invalid", (string?)empty.BodyJson["code"]);
        Assert.Equal(1, (long?)same.BodyJson["first"]);
    }

    [Theory]
    [InlineData("clients/python/ordo_client/_session.py")]
    [InlineData("clients/typescript/src/session.ts")]
    public void Sessions_store_every_rejection_that_a_package_treats_as_final(string file)
    {
        var source = File.ReadAllText(Repository.GetFullPath(file));
        var codes = Regex.Matches(
            source,
            """(?<=^ +['"])[a-z-]+(?=['"],$)""",
            RegexOptions.Multiline,
            Eventually.DefaultTimeout
        );

        Assert.NotEmpty(codes);
        Assert.All(codes, code =>
            Assert.True(ErrorTable.TryParse(code.Value, out var parsed) && ErrorTable.Get(parsed).IsStoredInSession)
        );
    }
}
