using System.Net;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests that share a member rely on it to serve them whatever an earlier test did to its clock.</summary>
public sealed class StoppedClockTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    [Fact]
    public async Task Member_holds_no_command_after_a_burst_and_a_jump_of_the_clock()
    {
        var host = member.Server.MemberHost;
        var command = new NextIdsCommand("a");
        await Task.WhenAll(
            Enumerable
                .Range(0, 1000)
                .Select(_ => host.SubmitAsync(Principal.System, command, session: null, Eventually.DefaultTimeout))
        );
        member.Clock.Advance(TestClockExtensions.LongStep);

        // Group commit would now hold the next command for the other callers of the burst.
        Assert.Equal(HttpStatusCode.OK, (await member.Api.PostAsync("/v1/sequences/a/next")).Status);
    }
}
