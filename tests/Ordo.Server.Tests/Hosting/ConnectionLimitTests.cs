using Ordo.Server.FlowControl;

namespace Ordo.Server.Tests.Hosting;

public sealed class ConnectionLimitTests
{
    [Theory]
    [InlineData(1024, 1)]
    [InlineData(1024, 3)]
    [InlineData(4096, 9)]
    public void Connection_limits_leave_400_file_descriptors_in_reserve(int descriptorLimit, int memberCount)
    {
        var budget = new FileDescriptorBudget(descriptorLimit);
        var connections =
            memberCount * (budget.GetMaxApiConnections(memberCount) + budget.GetMaxPeerConnections(memberCount));
        Assert.InRange(connections, (descriptorLimit - 400) * 9 / 10, descriptorLimit - 400);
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
