using Ordo.Cli.Commands;
using Ordo.Cli.Tests.Api;

namespace Ordo.Cli.Tests.Commands;

/// <summary>Whose word <c>ordo cluster status</c> takes.</summary>
public sealed class ClusterCommandTests
{
    private static readonly string NoLeaderResponse = FakeHttpServer.FormatRawJsonResponse(
        200,
        """{"leader":null,"term":0,"members":[{"role":"follower"},{"role":"unreachable"}]}"""
    );
    private static readonly string UnreachableLeaderResponse = FakeHttpServer.FormatRawJsonResponse(
        200,
        """{"leader":2,"term":2,"members":[{"role":"follower"},{"role":"unreachable"}]}"""
    );
    private static readonly string HealthyResponse = FakeHttpServer.FormatRawJsonResponse(
        200,
        """{"leader":2,"term":3,"members":[{"role":"follower"},{"role":"leader"}]}"""
    );

    [Fact]
    public void Status_queries_the_next_member_while_some_are_unreachable()
    {
        using var leaderless = new FakeHttpServer(NoLeaderResponse);
        using var restarted = new FakeHttpServer(UnreachableLeaderResponse);
        using var healthy = new FakeHttpServer(HealthyResponse);
        using var unused = new FakeHttpServer(HealthyResponse);
        var cluster = ClusterCommand.FetchMostCompleteStatus(
            [leaderless.Address, restarted.Address, healthy.Address, unused.Address],
            TimeSpan.FromMinutes(1)
        );
        Assert.Equal(3, cluster.GetProperty("term").GetInt32());
    }

    [Fact]
    public void Status_prefers_the_most_complete_response()
    {
        using var leaderless = new FakeHttpServer(NoLeaderResponse);
        using var restarted = new FakeHttpServer(UnreachableLeaderResponse);
        Assert.Equal(
            2,
            ClusterCommand
                .FetchMostCompleteStatus([leaderless.Address, restarted.Address], TimeSpan.FromMinutes(1))
                .GetProperty("term")
                .GetInt32()
        );
    }

    [Fact]
    public void Status_waits_for_an_election()
    {
        using var server = new FakeHttpServer(NoLeaderResponse, NoLeaderResponse, HealthyResponse);
        Assert.Equal(
            3,
            ClusterCommand
                .FetchMostCompleteStatus([server.Address], TimeSpan.FromMinutes(1))
                .GetProperty("term")
                .GetInt32()
        );
    }

    [Fact]
    public void Status_reports_no_leader_after_the_timeout()
    {
        using var server = new FakeHttpServer(NoLeaderResponse);
        Assert.Equal(
            0,
            ClusterCommand.FetchMostCompleteStatus([server.Address], TimeSpan.Zero).GetProperty("term").GetInt32()
        );
    }
}
