using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Operations;

public sealed class OperationCallTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    [Fact]
    public void Remaining_time_follows_the_member_clock_and_not_the_wall_clock()
    {
        var host = new OperationHost(member.Server.MemberHost, TimeSpan.FromDays(1), CancellationToken.None);
        var call = new OperationCall(host, Caller.System, DateTime.UtcNow.AddHours(1));
        var initialTimeout = call.Timeout;

        member.Clock.Advance(TestClockExtensions.LongStep);

        Assert.Equal(initialTimeout - TestClockExtensions.LongStep, call.Timeout);
    }
}
