using Ordo.Server.FlowControl;

namespace Ordo.Server.Tests.Hosting;

public sealed class ConnectionLimitTests
{
    [Theory]
    [InlineData(1024, 1, 400)]
    [InlineData(1024, 3, 400)]
    [InlineData(4096, 9, 1024)]
    [InlineData(65_536, 1, 16_384)]
    public void Connection_limits_leave_a_reserve_for_files(int descriptorLimit, int memberCount, int reserve)
    {
        var budget = new FileDescriptorBudget(descriptorLimit);
        var connections =
            memberCount * (budget.GetMaxApiConnections(memberCount) + budget.GetMaxPeerConnections(memberCount));
        Assert.InRange(connections, (descriptorLimit - reserve) * 9 / 10, descriptorLimit - reserve);
    }

    [Fact]
    public void Startup_fails_when_the_file_descriptor_limit_is_too_low()
    {
        new FileDescriptorBudget(500).EnsureSufficient();
        Assert.StartsWith(
            "The open file limit is only 256",
            Assert.Throws<ServerStartException>(new FileDescriptorBudget(256).EnsureSufficient).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Reads_the_file_descriptor_limit_of_the_process() =>
        Assert.InRange(FileDescriptorBudget.Current.OpenFileLimit, 256, int.MaxValue - 1);
}
